import { resolveMonitor, type Watched } from '../../schemas/monitor-abi.ts'
import type { Severity } from '../../store/severity.ts'

/** An event that shows a change of who controls a contract. */
export interface ControlEvent {
  readonly watched: Watched
  /** What happened to the contract, in words. */
  readonly text: string
  readonly severity: Severity
}

/** The events of ERC-1967, ERC-2535, OpenZeppelin's contracts, Safe wallets, Solady, Solmate, Morpho and Maker. */
const groups: readonly (readonly [string, Severity, readonly string[]])[] = [
  [
    'was upgraded',
    'high',
    [
      'Upgraded(address indexed implementation)',
      'BeaconUpgraded(address indexed beacon)',
      'DiamondCut((address,uint8,bytes4[])[] facets, address init, bytes data)',
      'ChangedMasterCopy(address implementation)',
    ],
  ],
  [
    'was initialised',
    'high',
    [
      'Initialized(uint64 version)',
      'Initialized(uint8 version)',
      'SafeSetup(address indexed initiator, address[] owners, uint256 threshold, address initializer, address fallbackHandler)',
    ],
  ],
  [
    'changed its owners',
    'high',
    [
      'OwnershipTransferred(address indexed previousOwner, address indexed newOwner)',
      'OwnershipTransferStarted(address indexed previousOwner, address indexed newOwner)',
      'SetOwner(address indexed newOwner)',
      'LogSetOwner(address indexed owner)',
      'OwnerUpdated(address indexed user, address indexed newOwner)',
      'AdminChanged(address previousAdmin, address newAdmin)',
      'AddedOwner(address indexed owner)',
      'RemovedOwner(address indexed owner)',
      'ChangedThreshold(uint256 threshold)',
      'DefaultAdminTransferScheduled(address indexed newAdmin, uint48 acceptSchedule)',
      'DefaultAdminTransferCanceled()',
      'AuthorityUpdated(address authority)',
      'NewAdmin(address indexed newAdmin)',
      'NewPendingAdmin(address indexed newPendingAdmin)',
      'ERC7913SignerAdded(bytes indexed signer)',
      'ERC7913SignerRemoved(bytes indexed signer)',
      'ERC7913ThresholdSet(uint64 threshold)',
      'ERC7913SignerWeightChanged(bytes indexed signer, uint64 weight)',
      'CrosschainControllerSet(address gateway, bytes controller)',
    ],
  ],
  [
    'changed its roles',
    'high',
    [
      'RoleGranted(bytes32 indexed role, address indexed account, address indexed sender)',
      'RoleRevoked(bytes32 indexed role, address indexed account, address indexed sender)',
      'RoleAdminChanged(bytes32 indexed role, bytes32 indexed previousAdminRole, bytes32 indexed newAdminRole)',
      'RoleGranted(uint64 indexed roleId, address indexed account, uint32 delay, uint48 since, bool newMember)',
      'RoleRevoked(uint64 indexed roleId, address indexed account)',
      'RoleAdminChanged(uint64 indexed roleId, uint64 indexed admin)',
      'RoleGuardianChanged(uint64 indexed roleId, uint64 indexed guardian)',
      'RolesUpdated(address indexed user, uint256 indexed roles)',
      'RoleSet(address indexed holder, uint256 indexed role, bool indexed active)',
      'Rely(address indexed usr)',
      'Deny(address indexed usr)',
      'TargetClosed(address indexed target, bool closed)',
      'TargetFunctionRoleUpdated(address indexed target, bytes4 selector, uint64 indexed roleId)',
      'LinkRegistered(address gateway, bytes counterpart)',
    ],
  ],
  [
    'changed its modules',
    'high',
    [
      'EnabledModule(address indexed module)',
      'DisabledModule(address indexed module)',
      'ChangedGuard(address indexed guard)',
      'ChangedModuleGuard(address indexed moduleGuard)',
      'ChangedFallbackHandler(address indexed handler)',
      'ChangedSafeMethod(address indexed safe, bytes4 selector, bytes32 oldMethod, bytes32 newMethod)',
      'ChangedDomainVerifier(address indexed safe, bytes32 domainSeparator, address oldVerifier, address newVerifier)',
      'ModuleInstalled(uint256 moduleTypeId, address module)',
      'ModuleUninstalled(uint256 moduleTypeId, address module)',
    ],
  ],
  [
    'changed a delay',
    'high',
    [
      'MinDelayChange(uint256 oldDuration, uint256 newDuration)',
      'NewDelay(uint256 indexed newDelay)',
      'DefaultAdminDelayChangeScheduled(uint48 newDelay, uint48 effectSchedule)',
      'DefaultAdminDelayChangeCanceled()',
      'RoleGrantDelayChanged(uint64 indexed roleId, uint32 delay, uint48 since)',
      'TargetAdminDelayUpdated(address indexed target, uint32 delay, uint48 since)',
      'BaseDelaySet(uint32 oldBaseDelaySeconds, uint32 newBaseDelaySeconds)',
    ],
  ],
  [
    'changed its governance',
    'high',
    [
      'TimelockChange(address oldTimelock, address newTimelock)',
      'ProposalGuardianSet(address oldProposalGuardian, address newProposalGuardian)',
      'ProposalThresholdSet(uint256 oldProposalThreshold, uint256 newProposalThreshold)',
      'VotingDelaySet(uint256 oldVotingDelay, uint256 newVotingDelay)',
      'VotingPeriodSet(uint256 oldVotingPeriod, uint256 newVotingPeriod)',
      'LateQuorumVoteExtensionSet(uint64 oldVoteExtension, uint64 newVoteExtension)',
      'QuorumNumeratorUpdated(uint256 oldQuorumNumerator, uint256 newQuorumNumerator)',
      'SuperQuorumNumeratorUpdated(uint256 oldSuperQuorumNumerator, uint256 newSuperQuorumNumerator)',
      'AccessManagerIgnoredSet(address target, bytes4 selector, bool ignored)',
    ],
  ],
  ['was paused', 'medium', ['Paused(address account)', 'Paused()', 'Pause()']],
  ['was unpaused', 'medium', ['Unpaused(address account)', 'Unpaused()', 'Unpause()']],
]

/** Returns the events that a monitor with only an address watches, by their topic. */
export function controlEvents(): ReadonlyMap<string | undefined, ControlEvent> {
  const events = groups.flatMap(([text, severity, signatures]) =>
    signatures.map((event) => {
      const { watched } = resolveMonitor({ name: text, address: '', event })
      if (watched === undefined) throw new TypeError(`${event} is not a signature`)
      return { watched, text, severity }
    }),
  )
  return new Map(events.map((event) => [event.watched.hash, event]))
}
