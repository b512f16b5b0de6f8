/** Settings of a `backup` that only the test starts. The default schedule would add a backup to every test that runs at its time. */
export const unscheduled = { schedule: '0 0 1 1 *', recoveryPointHours: 9000 }
