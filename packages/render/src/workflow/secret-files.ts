import type { GithubWorkflow } from './github-workflow.ts'

/** An environment need not have the files of another one, and Windlass reports a missing file that it needs. */
const writeScript = `set -euo pipefail
if [ -z "$CONTENT" ]; then
  echo "::notice::This environment has no secret $SECRET, so $FILE is not written."
  exit 0
fi
mkdir -p -- "$(dirname -- "$FILE")"
umask 077
printf '%s\\n' "$CONTENT" > "$FILE"
`

/** Lets every job that reads the stack file write files from secrets, and remove them at its end. `files` maps paths to secrets. */
export function addSecretFiles({ jobs }: GithubWorkflow, files: Readonly<Record<string, string>>): void {
  const entries = Object.entries(files)
  if (entries.length === 0) return
  const { check, plan, deploy } = jobs
  // A chart may not render without its secret values.
  if (check && plan?.environment) check.environment = plan.environment
  for (const { steps } of [check, plan, deploy].filter((job) => job !== undefined)) {
    const writing = entries.map(([FILE, SECRET]) => ({
      name: 'Write a secret file',
      env: { FILE, SECRET, CONTENT: `\${{ secrets.${SECRET} }}` },
      run: writeScript,
    }))
    steps.splice(steps.findIndex(({ name }) => name === 'Install Windlass') + 1, 0, ...writing)
    const removal = `rm -f -- ${Object.keys(files).join(' ')}\n`
    const cleanup = steps.find(({ name }) => name === 'Remove the kubeconfig')
    if (cleanup)
      steps[steps.indexOf(cleanup)] = { ...cleanup, name: 'Remove the secret files', run: cleanup.run + removal }
    else steps.push({ name: 'Remove the secret files', if: `\${{ always() }}`, run: `set -euo pipefail\n${removal}` })
  }
}
