import type { Target } from '@windlass/target/target'

/** Groups that find nothing. A test replaces the members that it is about. */
export const neutralGroups = {
  routes: {
    ingressRoutes: async () => [],
    callRoute: async () => ({ kind: 'unreachable', detail: 'no ingress is simulated' }),
  },
  cluster: {
    missingPermissions: async () => [],
    mayWrite: async () => true,
    missingKinds: async () => [],
    lacksClassOf: async () => ({ state: 'no' }),
    lacksGateway: async () => ({ state: 'no' }),
    missingImageOf: async () => undefined,
    previewSecretKeys: async () => ({ keys: [], unread: [] }),
    completeAdoption: async () => undefined,
  },
  services: {
    probeService: async () => ({ state: 'pass' }),
    serviceBackend: () => undefined,
    loadBalancerHost: async () => undefined,
  },
  otherPods: {
    runningPods: async () => [],
    podsOfOthers: async () => [],
    askPods: async () => [],
    probePods: async () => [],
  },
  keys: { findKeys: () => [], findVoters: () => [], guardsStarts: false, secondInstances: () => [] },
  programs: { missingPrograms: () => [], damagedCode: async () => [], differOnlyInPrograms: () => false },
  jobRuns: {
    rerunCauses: async () => undefined,
    isCompletedVersion: async () => false,
    restoreOutputs: () => undefined,
    lostSetups: async () => [],
    repeatedSetups: () => [],
    forgetLostSetups: () => undefined,
  },
  machine: {
    missingImages: () => [],
    whyNoBackups: () => undefined,
    whyUpgradeCannotStart: () => undefined,
    stagedProgram: () => 'unknown',
    upgradeFolder: (_, plan) => plan,
    inPlaceChanges: async () => ({ hasEdits: false, outputs: [] }),
    unverifiedFiles: async () => [],
  },
} satisfies Partial<Target>

type Group = keyof typeof neutralGroups

export type TargetExtension = Partial<Omit<Target, Group>> & {
  readonly [Name in Group]?: Partial<NonNullable<Target[Name]>>
}

/** Replaces members of a target, also single ones of a group, and returns that target. */
export function extendTarget<Extended extends Target>(target: Extended, extension: TargetExtension): Extended {
  const groups = (Object.keys(neutralGroups) as Group[])
    .filter((name) => name in extension)
    .map((name) => [name, { ...neutralGroups[name], ...target[name], ...extension[name] }])
  return Object.assign(target, extension, Object.fromEntries(groups))
}
