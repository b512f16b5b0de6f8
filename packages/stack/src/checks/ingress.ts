import { speaksEthereum } from '../components/custom-chain.ts'
import type { Draft } from '../draft.ts'
import type { StackFinding } from '../finding.ts'
import { eachComponent, type Findings, type System } from './system.ts'

type IngressDraft = Extract<Draft, { kind: 'ingress' }>

/** Key of the Secret that ingress-nginx reads users from. */
const usersKey = 'auth'

interface Rule extends StackFinding {
  readonly isBroken: boolean
}

function broken(rules: readonly Rule[]): readonly StackFinding[] {
  return rules.flatMap(({ isBroken, ...finding }) => (isBroken ? [finding] : []))
}

/**
 * Reports routes without a listening port, settings that the ingress controller does not support, and new versions whose
 * traffic it cannot divide.
 */
export function checkIngresses(system: System): Findings {
  /** By each address, the first ingress that serves it. */
  const answered = new Map<string, string>()
  const checkEach = eachComponent(({ name, draft }) => {
    if (draft.kind !== 'ingress') return []
    const routes = (draft.routes ?? []).flatMap(({ component, path }, index): readonly Rule[] => {
      const callee = system.drafts.get(component)
      const isElsewhere = callee?.kind === 'broker' && callee.form === 'external'
      const address = `${draft.host}${path}`
      const other = answered.get(address)
      answered.set(address, other ?? name)
      return [
        {
          path: ['routes', index, 'component'],
          isBroken: callee !== undefined && callee.kind !== 'chart' && (!('ports' in callee) || isElsewhere),
          message: `\`${component}\` has no ports to route to`,
          hint: 'Choose a component that has ports.',
        },
        {
          path: ['routes', index],
          isBroken: draft.host !== undefined && other !== undefined,
          message: `\`${address}\` is already routed to \`${other}\``,
          hint: 'Choose another path or host.',
        },
      ]
    })
    return broken([...routes, ...controllerRules(draft), ...(system.target === 'local' ? [] : prefixRules(draft))])
  })
  return [checkEach(system), checkStrategies(system)]
}

/** An Ingress object strips prefixes through one Middleware of Traefik, which applies to all its routes. */
function prefixRules({ form, controller, routes = [] }: IngressDraft): readonly Rule[] {
  if (form === 'gateway') return []
  return routes.flatMap(({ path: prefix, stripPrefix }, index): readonly Rule[] => {
    if (!stripPrefix || prefix === '/') return []
    const below = routes.find((other) => !other.stripPrefix && other.path.startsWith(prefix.replace(/\/$/, '')))
    const path = ['routes', index, 'stripPrefix']
    return [
      {
        path,
        isBroken: controller?.kind !== 'traefik' || controller.middlewares === false,
        message: "needs the Gateway API or Traefik's Middleware objects",
        hint: 'Use `form: gateway`, or give the component a host of its own with the path `/`.',
      },
      {
        path,
        isBroken: below !== undefined,
        message: `would also strip \`${prefix}\` from the requests for \`${below?.path}\``,
        hint: 'Use `form: gateway`, or move that route to another ingress component.',
      },
    ]
  })
}

/** Without support for passwords, the ingress would let everybody in. Descriptions without a class still select ingress-nginx. */
function controllerRules({ form, controller, basicAuth, balancing, ...draft }: IngressDraft): readonly Rule[] {
  const isTraefik = controller?.kind === 'traefik'
  const lacksObjects = isTraefik && controller.middlewares === false
  const isGateway = form === 'gateway'
  return [
    {
      path: ['basicAuth'],
      at: 'key',
      isBroken: basicAuth !== undefined && lacksObjects,
      message: 'needs Middleware objects, but `controller.middlewares` says that the cluster does not support them',
      hint: 'Install the CRDs of Traefik and remove `middlewares: false`, or remove the passwords.',
    },
    {
      path: ['basicAuth'],
      at: 'key',
      isBroken: basicAuth !== undefined && !isTraefik && isGateway,
      message: 'is not supported by the Gateway API',
      hint: 'Use `form: ingress`, set `controller.kind` to Traefik, or remove the passwords.',
    },
    {
      path: ['basicAuth', 'key'],
      isBroken: !isTraefik && !isGateway && basicAuth?.from === 'existing' && basicAuth.key !== usersKey,
      message: `must be \`${usersKey}\`, the key that ingress-nginx reads`,
      hint: `Store the users in the Secret under the key \`${usersKey}\`.`,
    },
    {
      path: ['balancing'],
      isBroken: isGateway && (!isTraefik || lacksObjects) && balancing !== undefined && balancing !== 'round-robin',
      message: 'is not supported by the Gateway API',
      hint: 'Use `form: ingress`, or keep round-robin.',
    },
    {
      path: ['balancing'],
      isBroken: !isGateway && lacksObjects && (balancing === 'ewma' || balancing === 'client-address'),
      message: 'needs an IngressRoute, but `controller.middlewares` says that the cluster has no objects of Traefik',
      hint: 'Use round-robin or sticky.',
    },
    {
      severity: 'warning',
      path: [],
      at: 'key',
      isBroken: draft.class === undefined && !isGateway,
      message: 'has no `class` and defaults to `nginx`, the class of ingress-nginx, which was retired in March 2026',
      hint: 'Use the class of a maintained controller, such as `class: traefik` with `controller: {kind: traefik, namespace: traefik}`.',
    },
    {
      severity: 'warning',
      path: ['class'],
      isBroken: draft.class === 'traefik' && controller?.kind === 'nginx' && controller.namespace === 'ingress-nginx',
      message:
        'names Traefik, but `controller` defaults to ingress-nginx: Traefik would get no limits, and no network policy admits it',
      hint: 'Add `controller: {kind: traefik, namespace: traefik}`, with the namespace of its pods.',
    },
  ]
}

type ServiceDraft = Extract<Draft, { kind: 'service' | 'detector' }>

/** `key` is the field of the strategy that breaks it, if it is a single one. */
type StrategyRule = Omit<Rule, 'path'> & { readonly key?: string }

/** An HTTPRoute has 16 rules at most, and a canary adds two for its testers to each that leads to the service. */
const mostRules = 16

/** Reports new versions that cannot run beside the old one, or whose traffic cannot be divided or counted. */
const checkStrategies = eachComponent(({ draft, system, name }) => {
  if (!('rollout' in draft) || draft.rollout?.strategy === undefined) return []
  const route = routeRules(system, name).find(({ isBroken }) => isBroken)
  const rules = [
    ...ownRules(draft),
    ...(route ? [route] : []),
    ...dataRules(system, draft),
    ...watchRules(system, draft),
  ]
  return broken(rules.map(({ key, ...rule }) => ({ ...rule, path: ['rollout', ...(key ? [key] : [])], at: 'key' })))
})

function ownRules(draft: ServiceDraft): readonly StrategyRule[] {
  const { rollout, storage } = draft
  const { strategy = 'canary', steps } = rollout ?? {}
  return [
    {
      key: 'steps',
      isBroken: strategy === 'blue-green' && steps !== undefined,
      message: 'are only for a canary',
      hint: 'Remove them, or use `strategy: canary`.',
    },
    {
      key: 'steps',
      isBroken: steps?.some((step, index) => step <= (steps[index - 1] ?? 0)) ?? false,
      message: 'are not in ascending order',
      hint: 'Sort them.',
    },
    {
      isBroken: storage !== undefined,
      message: 'needs replicas without volumes, because both versions run at the same time',
      hint: 'Keep the data in a database, or remove `rollout`: replicas are then replaced one by one.',
    },
    {
      isBroken: draft.kind === 'detector' && draft.role !== 'api',
      message: 'needs `role: api`, because both versions would read the sources and raise every alert',
      hint: 'Leave the sources to a second detector with `role: consumer`, or remove `rollout`.',
    },
  ]
}

/** What stops a release must be part of it. */
function watchRules({ drafts }: System, { rollout }: ServiceDraft): readonly StrategyRule[] {
  const { reverts, detector } = rollout ?? {}
  const chain = drafts.get(reverts?.chain ?? '')
  const alerting = drafts.get(detector ?? '')
  return [
    {
      key: 'reverts',
      isBroken: reverts?.chain !== undefined && chain?.kind !== 'chain',
      message: `names \`${reverts?.chain}\`, which is not a chain of this environment`,
      hint: 'Use a component of kind chain.',
    },
    {
      key: 'reverts',
      isBroken: chain?.kind === 'chain' && !speaksEthereum(chain.facts),
      message: `names \`${reverts?.chain}\`, whose \`facts\` are not those of Ethereum, so its receipts cannot be read`,
      hint: 'Compare the versions by `queries`, or give a chain with the JSON-RPC of Ethereum the preset evm.',
    },
    {
      key: 'detector',
      isBroken: detector !== undefined && (alerting?.kind !== 'detector' || alerting.role === 'api'),
      message: `names \`${detector}\`, which is not a detector that reads sources in this environment`,
      hint: 'Use a detector with the role `all` or `consumer`.',
    },
  ]
}

/** Each rule needs those before it. */
function routeRules({ drafts }: System, name: string): readonly StrategyRule[] {
  const ingresses = [...drafts].flatMap(([ingress, draft]) =>
    draft.kind === 'ingress' && draft.routes?.some(({ component }) => component === name) ? [{ ingress, draft }] : [],
  )
  const [{ ingress, draft } = { ingress: '', draft: undefined }, other] = ingresses
  const { routes = [], controller } = draft ?? {}
  const own = routes.filter(({ component }) => component === name)
  return [
    {
      isBroken: draft === undefined,
      message: 'needs an ingress that leads to the component',
      hint: 'Add a route to it, or remove `rollout`.',
    },
    {
      isBroken: other !== undefined,
      message: `needs a single ingress, but \`${ingress}\` and \`${other?.ingress}\` lead to the component`,
      hint: 'Combine them, or remove `rollout`.',
    },
    {
      isBroken: draft?.form !== 'gateway',
      message: `cannot divide the requests of \`${ingress}\`, because an Ingress has no weights`,
      hint: `Set \`form: gateway\` in \`${ingress}\`, or remove \`rollout\`: replicas are then replaced one by one.`,
    },
    {
      isBroken: controller?.kind !== 'traefik' || controller.middlewares === false,
      message: `needs Traefik with its own objects as the controller of \`${ingress}\`, which keeps clients on their version`,
      hint: `Set \`controller: {kind: traefik}\` in \`${ingress}\`, or remove \`rollout\`.`,
    },
    {
      isBroken: routes.length + 2 * own.length > mostRules,
      message: `needs two more rules for each of its routes, and \`${ingress}\` has too many`,
      hint: 'Divide the ingress, or remove `rollout`.',
    },
  ]
}

/** A job that prepares a database runs before the new version, while the old one still uses the database. */
function dataRules({ drafts }: System, { needs = [], talksTo = [] }: ServiceDraft): readonly StrategyRule[] {
  return [...drafts].flatMap(([job, draft]): readonly StrategyRule[] => {
    if (draft.kind !== 'job' || draft.schedule !== undefined) return []
    const shared = [...needs, ...talksTo].find(
      (one) => drafts.get(one)?.kind === 'database' && draft.needs?.includes(one),
    )
    const message = `cannot keep the old version running, because \`${job}\` changes its database \`${shared}\` first`
    const hint = `Disable \`${job}\` and make changes that both versions understand in an earlier release, or remove \`rollout\`.`
    return [{ isBroken: shared !== undefined, message, hint }]
  })
}
