import { type ContractAbi, contractAbiOf } from './contract-abi.ts'

/** One signature in each line. */
function standard(name: string, signatures: string): ContractAbi {
  return contractAbiOf(name, signatures.trim().split(/\s*\n\s*/))
}

export const erc20 = standard(
  'ERC-20',
  `function transfer(address to, uint256 value)
  function transferFrom(address from, address to, uint256 value)
  function approve(address spender, uint256 value)
  function permit(address owner, address spender, uint256 value, uint256 deadline, uint8 v, bytes32 r, bytes32 s)
  event Transfer(address indexed from, address indexed to, uint256 value)
  event Approval(address indexed owner, address indexed spender, uint256 value)
  error ERC20InsufficientBalance(address sender, uint256 balance, uint256 needed)
  error ERC20InvalidSender(address sender)
  error ERC20InvalidReceiver(address receiver)
  error ERC20InsufficientAllowance(address spender, uint256 allowance, uint256 needed)
  error ERC20InvalidApprover(address approver)
  error ERC20InvalidSpender(address spender)`,
)

export const erc721 = standard(
  'ERC-721',
  `function transferFrom(address from, address to, uint256 tokenId)
  function safeTransferFrom(address from, address to, uint256 tokenId)
  function safeTransferFrom(address from, address to, uint256 tokenId, bytes data)
  function approve(address to, uint256 tokenId)
  function setApprovalForAll(address operator, bool approved)
  event Transfer(address indexed from, address indexed to, uint256 indexed tokenId)
  event Approval(address indexed owner, address indexed approved, uint256 indexed tokenId)
  event ApprovalForAll(address indexed owner, address indexed operator, bool approved)
  error ERC721InvalidOwner(address owner)
  error ERC721NonexistentToken(uint256 tokenId)
  error ERC721IncorrectOwner(address sender, uint256 tokenId, address owner)
  error ERC721InvalidSender(address sender)
  error ERC721InvalidReceiver(address receiver)
  error ERC721InsufficientApproval(address operator, uint256 tokenId)
  error ERC721InvalidApprover(address approver)
  error ERC721InvalidOperator(address operator)`,
)

export const erc1155 = standard(
  'ERC-1155',
  `function safeTransferFrom(address from, address to, uint256 id, uint256 value, bytes data)
  function safeBatchTransferFrom(address from, address to, uint256[] ids, uint256[] values, bytes data)
  event TransferSingle(address indexed operator, address indexed from, address indexed to, uint256 id, uint256 value)
  event TransferBatch(address indexed operator, address indexed from, address indexed to, uint256[] ids, uint256[] values)
  event URI(string value, uint256 indexed id)
  error ERC1155InsufficientBalance(address sender, uint256 balance, uint256 needed, uint256 tokenId)
  error ERC1155InvalidSender(address sender)
  error ERC1155InvalidReceiver(address receiver)
  error ERC1155MissingApprovalForAll(address operator, address owner)
  error ERC1155InvalidApprover(address approver)
  error ERC1155InvalidOperator(address operator)
  error ERC1155InvalidArrayLength(uint256 idsLength, uint256 valuesLength)`,
)

export const weth = standard(
  'WETH',
  `function deposit()
  function withdraw(uint256 value)
  event Deposit(address indexed account, uint256 value)
  event Withdrawal(address indexed account, uint256 value)`,
)

const ownable = standard(
  'Ownable',
  `function transferOwnership(address newOwner)
  function acceptOwnership()
  function renounceOwnership()
  event OwnershipTransferStarted(address indexed previousOwner, address indexed newOwner)
  event OwnershipTransferred(address indexed previousOwner, address indexed newOwner)
  error OwnableUnauthorizedAccount(address account)
  error OwnableInvalidOwner(address owner)`,
)

const accessControl = standard(
  'AccessControl',
  `function grantRole(bytes32 role, address account)
  function revokeRole(bytes32 role, address account)
  function renounceRole(bytes32 role, address account)
  event RoleGranted(bytes32 indexed role, address indexed account, address indexed sender)
  event RoleRevoked(bytes32 indexed role, address indexed account, address indexed sender)
  error AccessControlUnauthorizedAccount(address account, bytes32 neededRole)`,
)

const proxy = standard(
  'ERC-1967 proxies',
  `function upgradeTo(address newImplementation)
  function upgradeToAndCall(address newImplementation, bytes data)
  function upgradeAndCall(address proxy, address implementation, bytes data)
  function changeAdmin(address newAdmin)
  event Upgraded(address indexed implementation)
  event BeaconUpgraded(address indexed beacon)
  event AdminChanged(address previousAdmin, address newAdmin)
  event Initialized(uint8 version)
  event Initialized(uint64 version)
  error ERC1967InvalidImplementation(address implementation)
  error InvalidInitialization()`,
)

/** What `require` and the compiler's own checks revert with. */
export const solidity = standard('Solidity', 'error Error(string message)\nerror Panic(uint256 code)')

/** Of two with the same selector, the first is meant unless the contract says otherwise. */
export const standardAbis: readonly ContractAbi[] = [erc20, erc721, erc1155, weth, ownable, accessControl, proxy]
