import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** Test files run in the order of the first pattern that they match. */
const order = [
  // The longest come first: started last, they would delay the end of the run.
  /\/test\/(cluster\/(anomaly-detection|exhaustive\/kills)|cli\/(changes|beside)|local\/.*(ethereum|stay-up)|engine\/settings-have-effect)\./,
  /\/test\/cluster\/(exhaustive\/(fault-|kills|target-conformance)|deploy|fault-|images|zero-downtime)/,
  /\/(chain\/src\/(node|main|rpc\/geth)|local\/src\/supervisor-crash)(\.slow)?\.test/,
  // `api-lost` comes last: after an API server outage, nodes learn about all changes late for a while.
  /\/(?!api-lost)[^/]+$/,
  /./,
]

/** Vitest's order, except for these files. On a new host, Vitest does not know how long tests take. */
export class RolloutsFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification) => order.findIndex((files) => files.test(moduleId))
    const byProject = Map.groupBy(await super.sort(files), ({ project }) => project.name)
    return [...byProject.values()].flatMap((ofProject) => ofProject.toSorted((a, b) => rank(a) - rank(b)))
  }
}
