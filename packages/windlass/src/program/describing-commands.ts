import type { Command } from 'commander'
import { done } from '../command.ts'
import { templateNames } from '../load/stack-template.ts'
import { collect, describing, ofStackFile, type Run, settingValues } from './shared-options.ts'

/** Commands that read a description and do not affect the running release. */
export function addDescribingCommands(program: Command, run: Run): void {
  program.commandsGroup('Describe:')
  settingValues(describing(program.command('check')))
    .option('--env <name>', 'only this environment')
    .option('--strict', 'treat warnings as errors', false)
    .description('check a stack file and report every problem')
    .action(run(async () => (await import('../commands/authoring/check.ts')).check))

  program
    .command('version')
    .description('print the version')
    .action(run(async () => (await import('../commands/version.ts')).showVersion))

  program
    .command('schema')
    .description('print the JSON Schema of stack files, for editors')
    .action(
      run(async () => {
        const { stackJsonSchema } = await import('@windlass/stack/json-schema')
        const data = stackJsonSchema()
        return () => done(data, [JSON.stringify(data, null, 2)])
      }),
    )

  program
    .command('explain')
    .argument('<code>', 'code of an error (ROLLOUT_LOCKED) or name of a runbook (chain-forked)')
    .description('explain an error code, or print a runbook')
    .action(run(async () => (await import('../commands/authoring/explain.ts')).explain))

  settingValues(program.command('init'))
    .argument('[file]', 'file to write', 'windlass.yaml')
    .option(
      '--from <source>',
      `your Procfile, compose file, manifests, kustomize tree or chart, may be repeated; dapp for the folders of a dapp; or a template: ${templateNames.join(', ')} (default: local)`,
      collect,
    )
    .option('--namespace <name>', 'namespace in which these files run')
    .option('--release <name>', 'name of the Helm release of the chart')
    .option('--values <file>', 'file with values of the chart; may be repeated', collect)
    .option('--force', 'overwrite an existing file', false)
    .description('create a commented stack file')
    .action(run(async () => (await import('../commands/authoring/init.ts')).init))

  describing(program.command('render'))
    .option('--env <name>', 'environment (default: local, or the first one)')
    .option('--component <name>', 'only the objects of this component')
    .option('--go-live', 'print the items of `go-live` instead of the objects')
    .option('--split <directory>', 'write one file per object')
    .option('--kustomize <directory>', 'write a base and an overlay per environment')
    .description('print the Kubernetes objects or processes of a stack, without applying them')
    .action(run(async () => (await import('../commands/authoring/render.ts')).render))

  describing(program.command('keys'))
    .option('--env <name>', 'environment (default: local, or the only one on this machine)')
    .option('--component <name>', 'name of the chain, if there are several')
    .option('--output <directory>', 'directory for keys that go into a Secret of the cluster')
    .description('create an identity key for each node of a chain')
    .action(run(async () => ofStackFile((await import('../commands/nodes/keys.ts')).keys)))

  const ci = program.command('ci').description('generate a CI pipeline')
  describing(ci.command('github'))
    .option('--output <file>', 'output file, such as .github/workflows/deploy.yml')
    .option('--drill', 'instead, a workflow that runs drills every month', false)
    .description('print a GitHub Actions workflow that builds, deploys and verifies a stack')
    .action(run(async () => ofStackFile((await import('../commands/authoring/ci.ts')).ciGithub)))
}
