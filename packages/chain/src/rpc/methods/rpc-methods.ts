import { version } from '@windlass/interfaces/version'
import { z } from 'zod'
import type { MethodContext, RpcContext } from '../find-block.ts'
import { plainRpcMethod, type RpcMethod } from '../server/rpc-method.ts'
import { accountMethods, heldAccountMethods } from './account-methods.ts'
import { blockMethods, rawMethods } from './block-methods.ts'
import { buildingMethods, createPendingBlockSource } from './building-methods.ts'
import { callMethods } from './call-methods.ts'
import { chainMethods } from './chain-methods.ts'
import { cliqueMethods } from './clique-methods.ts'
import { feeMethods } from './fee-methods.ts'
import { poolMethods } from './pool-methods.ts'
import { filterMethods, subscriptionMethods } from './subscription-methods.ts'
import { flatTraceMethods, traceMethods } from './trace-methods.ts'
import { transactionMethods } from './transaction-methods.ts'

/** Describes methods in the OpenRPC format, based on the schemas of their parameters. */
function openRpcDocument(methods: readonly RpcMethod[]) {
  return {
    openrpc: '1.3.2',
    info: { title: 'Windlass chain node', version },
    methods: methods
      .toSorted((a, b) => (a.name < b.name ? -1 : 1))
      .map(({ name, summary, shape }) => ({
        name,
        summary,
        paramStructure: 'by-position',
        params: Object.entries(shape).map(([parameter, schema]) => ({
          name: parameter,
          required: !schema.safeParse(undefined).success,
          schema: parameterSchema(schema),
        })),
        result: { name: 'result', schema: {} },
      })),
  }
}

function parameterSchema(schema: z.ZodType): unknown {
  // The document describes the input of the schemas; their output contains bytes and bigints.
  const { $schema: _, ...described } = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })
  return described
}

/** Creates all JSON-RPC methods of a node. */
export function rpcMethods(node: RpcContext): RpcMethod[] {
  const context: MethodContext = {
    ...node,
    pendingBlock: createPendingBlockSource(node),
    startingBlock: node.ledger.head.header.number,
  }
  const methods = [
    ...chainMethods(context),
    ...blockMethods(context),
    ...transactionMethods(context),
    ...accountMethods(context),
    ...heldAccountMethods(context),
    ...callMethods(context),
    ...feeMethods(context),
    ...filterMethods(context),
    ...subscriptionMethods(context),
    ...poolMethods(context),
    ...rawMethods(context),
    ...traceMethods(context),
    ...flatTraceMethods(context),
    ...buildingMethods(context),
    ...cliqueMethods(context),
  ]
  const modules = Object.fromEntries(methods.map(({ name }) => [name.split('_', 1)[0], '1.0']))
  methods.push(
    plainRpcMethod('rpc_modules', 'The namespaces of the supported methods.', () => modules),
    plainRpcMethod('rpc.discover', 'This document: every method with its parameters, in the OpenRPC format.', () =>
      openRpcDocument(methods),
    ),
  )
  return methods
}
