import type { CheckRow } from './check-row.ts'

/** The rows of the check table that appear only in the verdict of their own change. */
export const remarkRows = {
  backup: {
    lifetime: 'remark',
    subject: 'component',
    meaning: 'A backup is untested, its files changed while they were copied, or a release has broken its mounts',
    next: '`windlass drill`, or `windlass check`',
  },
  canary: {
    lifetime: 'remark',
    subject: 'component',
    meaning: 'The requests or JSON-RPC errors of a canary could not be counted',
    next: 'read `windlass logs`; set `rollout.queries`',
  },
  crashed: {
    lifetime: 'remark',
    subject: 'replica',
    meaning: 'An unchanged replica has crashed during the change',
    next: '`windlass health`',
  },
  'interrupted-migration': {
    lifetime: 'remark',
    subject: 'component',
    meaning: 'An attempt of a migration job was interrupted, for example by an eviction',
    next: 'read its last log lines, and check the data',
  },
  'jailed-key': {
    lifetime: 'remark',
    subject: 'replica',
    meaning: 'A started validator is jailed, which `health` keeps reporting',
    next: '`windlass diagnose`',
  },
  'kept-documents': {
    lifetime: 'remark',
    subject: 'component',
    meaning: 'A rollback did not restore documentation files',
    next: 'none',
  },
  'kept-scripts': {
    lifetime: 'remark',
    subject: 'component',
    meaning: 'A job has run in a rollback with newer scripts',
    next: 'read `windlass logs`',
  },
  killed: {
    lifetime: 'remark',
    subject: 'replica',
    meaning: 'A replica did not stop in time, and may not have saved its data',
    next: 'read `windlass logs`',
  },
  'killed-without-data': {
    lifetime: 'remark',
    subject: 'replica',
    meaning: 'A pod without volumes did not stop in time',
    next: 'none',
  },
  'left-stopped': {
    lifetime: 'remark',
    subject: 'replica',
    meaning: '`start` or `resync` has left a replica stopped',
    next: '`windlass start REPLICA`',
  },
  'lost-blocks': {
    lifetime: 'remark',
    subject: 'replica',
    meaning:
      "Windlass's own node has [removed confirmed blocks](node.md#removed-blocks), and no peer had a chain in their place",
    next: 'send their transactions again, or return to the copy',
  },
  outage: {
    lifetime: 'remark',
    subject: 'route',
    meaning: 'A route was down although the plan did not announce it',
    next: 'read `windlass logs`',
  },
  'restored-data': {
    lifetime: 'remark',
    subject: 'component',
    meaning: 'Restored data may be inconsistent, incomplete or of another schema',
    next: 'run the command in the message',
  },
  'upgrade-program': {
    lifetime: 'remark',
    subject: 'component',
    meaning: 'The program behind the start script of an upgrade was not found, or is the one that runs now',
    next: 'run that program by hand',
  },
} as const satisfies Record<string, CheckRow>
