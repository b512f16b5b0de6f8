/** Explains the errors of a release on this machine. */
export const localErrors = {
  LOCAL_BACKUP_FAILED: [
    'A backup, a restore or a drill on [one server](setup/server.md) has failed; the message has what restic or the',
    'replica said. A replica that was stopped for its backup runs again. Earlier copies and the present data are',
    'unchanged.',
  ],
  LOCAL_BODY_INVALID: [
    'A resource was rendered for a target other than this machine. Nothing was started. Render the stack file for an',
    'environment with `target: local`.',
  ],
  LOCAL_BUILD_FAILED: [
    'The image of a component with `build` could not be built, or a command under `prepare` has failed. The message',
    'has the end of the output. Nothing was replaced.',
  ],
  LOCAL_BUILD_MISSING: [
    'The release directory of a program was deleted, or is on another machine. A boot builds nothing, so run',
    '`windlass up` or `windlass deploy`.',
  ],
  LOCAL_CALL_FAILED: [
    'A process accepted a request but did not answer it. The gate or command that sent the request keeps waiting or',
    'fails. The log of the process, `windlass logs COMPONENT`, may say why.',
  ],
  LOCAL_COMPOSE_MISSING: [
    'A compose file names a file, an external volume or an external network that does not exist, or a network exists',
    'with another subnet. Nothing was changed.',
  ],
  LOCAL_COPY_WRITTEN: [
    'After a rollback, a container of a [compose project](setup/compose.md) sees stored versions of the mounted files',
    'that you had changed, and it has written to one. Nothing was changed. Copy what you need from it into your file,',
    'then run `windlass deploy --force-conflicts`.',
  ],
  LOCAL_DATA_FAILED: [
    'The data of a sibling or an archive could not be fetched, checked or placed; the message says why. See',
    '[Rebuild a node](operate/resync.md).',
  ],
  LOCAL_DATA_LEFT_BEHIND: [
    'A deploy cannot give the next release [what a program has written](reference/programs.md#data-and-shared-paths). The',
    'new build has another file of the same name, a database would have to move while it is open, or the component gets',
    '`prepare` for the first time. Nothing was changed. The hint names the files and the ways to keep or dismiss them.',
  ],
  LOCAL_DATA_SHARED: [
    'Another container or process [uses the data](reference/data.md#data-that-is-in-use) that a restore or resync',
    'would exchange, or that a backup would copy as files at rest. Stop it, repeat the command, and start it again.',
    'After `docker compose up -d`, run `windlass up` instead.',
  ],
  LOCAL_ENTRY_REFUSED: [
    'Caddy has rejected the new settings of an ingress, and goes on serving with its former ones. Correct what its',
    'message names.',
  ],
  LOCAL_IMAGE_MISSING: [
    'Docker or Podman could not download the image of a component, or its tag no longer names the image of the release.',
    'Nothing was changed. Correct the image, log in to its registry, or deploy the present image.',
  ],
  LOCAL_KEY_SIGNS: [
    'The supervisor did not start a validator, because',
    '[something else has voted with its key](concepts/keys.md#before-a-key-starts). It stays stopped. Stop the other',
    'signer for good, and then run `windlass start NAME`.',
  ],
  LOCAL_LEASE_LOST: [
    'A command did not renew its lock in time, for example because the machine was asleep, and another command took it',
    'over. This command stops immediately. Check `windlass history`, then run it again.',
  ],
  LOCAL_NOT_SIDE_BY_SIDE: [
    'With `replace: side-by-side`, each version gets another port and another data directory. The program has files in its',
    'data directory, Caddy was started by an earlier version and cannot follow it, or the record of the running version',
    'is lost. The hint names the remedy.',
  ],
  LOCAL_NOT_LISTENING: [
    'No process listens on the port: it has not started yet, or has exited. Anything that depends on it keeps waiting.',
    '`windlass status` and `windlass logs COMPONENT` show which it is.',
  ],
  LOCAL_NO_BUILDER: [
    'An [image](setup/images.md) must be built for a cluster, and none of Docker, Podman and buildah works; the',
    'message says why for each. Nothing was changed.',
  ],
  LOCAL_NO_CONTAINERS: [
    'A component is a container image, and neither Docker nor Podman works on this machine; the message says why for',
    'each. Nothing was changed. Install and start one of them, or set a program of this machine for this environment.',
  ],
  LOCAL_NO_SYSTEMD: [
    '`up --boot` could not install or start its unit. Nothing was deployed. Without root, the user needs a session of',
    'systemd that lingers: `sudo loginctl enable-linger $USER`.',
  ],
  LOCAL_ONE_OFF_REFUSED: [
    '`exec --new` started no container: it is no compose service, its key is in use, or its data or last vote is lost.',
  ],
  LOCAL_PASSWORD_AMBIGUOUS: [
    'The password of a new backup repository is unquoted in `.env` or an `--env-file`, and a shell would read it',
    'differently. You might be unable to open the copies later. Put the value in single quotes, deploy, and back up',
    'again.',
  ],
  LOCAL_PORT_UNKNOWN: [
    'A request named a port that the component does not have. Nothing was sent. The hint lists the ports of the',
    'component.',
  ],
  LOCAL_PROGRAM_CHANGED: [
    'The files of a program changed between the plan and its start, or those of the release to restore are no longer',
    'stored. Deploy again: the release then has the files as they are now.',
  ],
  LOCAL_PROGRAM_FAILED: [
    'A program that Windlass runs on this machine, such as `helm`, failed with an error, which the message shows.',
    'Nothing was changed. Correct the problem that it reports, then run the command again.',
  ],
  LOCAL_PROGRAM_MISSING: [
    'A command needs a program that is not installed here or not in `PATH`, such as `helm` for components of kind',
    '`chart`. Nothing was changed. Install it, then run the command again.',
  ],
  LOCAL_PUSH_FAILED: [
    "An image was built, but its registry did not take it; the message has the end of the builder's output. Nothing",
    'was deployed.',
  ],
  LOCAL_REPLICA_NOT_STARTED: [
    'A process could not be started at all: its program is missing, a port is in use, or a secret is gone. The release',
    'fails and is rolled back. The message names the obstacle; remove it and deploy again.',
  ],
  LOCAL_REPLICA_UNKNOWN: [
    'The component has no replica with this number. Nothing was done. `windlass status` lists the existing replicas.',
  ],
  LOCAL_RUN_FAILED: [
    '`restart` ran a [scheduled job](reference/verdicts.md#scheduled-jobs), and the run failed or could not start. The',
    'schedule is unchanged. Read `windlass logs JOB`, correct the cause, and run it again.',
  ],
  LOCAL_SECRET_MISSING: [
    'The environment variable or file that a secret comes from is not set, cannot be read, or holds a',
    '[placeholder](reference/stack.md#placeholders). Nothing was started. Set the variables in your shell or in',
    '[`.env`](reference/programs.md#secrets-from-files), or provide the file, and run the command again.',
  ],
  LOCAL_SOURCES_REFUSED: [
    'The [sources](reference/programs.md#sources) of a component with `prepare` cannot form a release: they are too',
    'many or unreadable, a link leads out of them, or a command names them by an absolute path. Nothing was changed.',
    'The message names the path and the remedy.',
  ],
  LOCAL_STATE_UNREADABLE: [
    'A file of the state directory has content that this version cannot read: another version wrote it, or it was',
    'edited. Running processes continue. Use the version that wrote the file, or restore or delete it.',
  ],
  LOCAL_STILL_RUNNING: [
    'The data of a release cannot be deleted while it runs. Nothing was deleted. Stop it with `windlass down` first.',
  ],
  LOCAL_SUPERVISOR_FAILED: [
    'The supervisor exited immediately after starting, three times in a row. Running processes continue without',
    "supervision. The message contains the last lines of the supervisor's log.",
  ],
  LOCAL_TAKEOVER_REFUSED: [
    'A service of a [compose project](setup/compose.md) already runs under another project name, from another',
    'directory or for another state directory, or its container has not ended. No second instance was started. Or the',
    'files mount another volume or directory than the container has, so that its successor would start without the',
    'data. Or compose was given a file that this command does not read. Or a service or the project was renamed. Or',
    '`down` ran in a copy of the state directory. Or compose has replaced a container, which only `up` takes back.',
  ],
  LOCAL_TARGET_CLOSED: [
    'A command ended while one of its operations was still waiting. Changes that were already applied continue. Run',
    'the command again to wait for them.',
  ],
}
