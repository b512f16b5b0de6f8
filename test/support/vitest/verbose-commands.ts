// The long suites time their faults by the steps that a command prints, and read the whole report of a failure.
process.env.WINDLASS_VERBOSE = '1'
