/**
 * Checks whether a newly made plan is still the one that users agreed to.
 *
 * A plan describes what a command would do, and it is rebuilt right before its job runs. After a confirmation, its
 * `planHash` must match the agreed hash, unless the only difference is that it has fewer warnings.
 *
 * A scheduled job may wait for days, so it is also accepted if its `essentials` match. These are the facts that the
 * command declares as decisive. For example, new tags on the guest don't stop a scheduled job, but a different memory
 * size does.
 */
import type { ChangePlan, RunPlan } from '../core/command.ts'
import type { Order, OrderedJob } from '../core/order.ts'
import type { DispatchServices } from './events.ts'

/**
 * Returns the hash that identifies a plan in confirmations and approvals. It changes if the plan changes in any way
 * that matters.
 */
export function planHash(order: Order, plan: ChangePlan, { catalogue, hash }: DispatchServices): string {
  const risk = plan.risk === undefined ? {} : { risk: plan.risk }
  // `state` holds the facts that the plan is based on. An `act` plan runs without a job, so it has no worker or
  // payload.
  if (plan.kind === 'act') return hash({ values: order.values, state: plan.state ?? null, ...risk })
  const { worker, payload } = plan.job
  return hash({ worker: catalogue.workerName(worker), payload, cluster: order.cluster, state: plan.state, ...risk })
}

/**
 * Returns whether agreeing to the plan with `agreedHash` also covers `plan`, because it is identical or only has fewer
 * warnings.
 */
export function isAgreedPlan(
  plan: ChangePlan,
  agreedHash: string | undefined,
  order: Order,
  services: DispatchServices,
): boolean {
  const riskierStates = plan.kind === 'run' ? (plan.riskierStates ?? []) : []

  return [plan.state, ...riskierStates].some((state) => planHash(order, { ...plan, state }, services) === agreedHash)
}

/**
 * A guest's notes and tags, which we ignore when comparing essentials. A job that does depend on them has them in its
 * payload, which is compared.
 */
const ignoredParts = ['config.description', 'config.tags']

/**
 * Hashes the plan's essentials, so that a scheduled job can be compared days later, when more has changed than during a
 * confirmation. Returns `undefined` if the plan declares no essentials.
 *
 * Each part, such as `node` or `config.memory`, is hashed separately, so that we can tell the user what changed.
 */
export function hashEssentials(plan: RunPlan, services: DispatchServices): Record<string, string> | undefined {
  if (plan.essentials === undefined) return undefined

  const { worker, essentials, risk } = describeEssentials(plan, services)
  const parts = Object.entries({ ...(essentials as object), worker, risk }).flatMap(flattenPart)
  const compared = parts.filter(([name, value]) => value !== undefined && !ignoredParts.includes(name))
  return Object.fromEntries(compared.map(([name, value]) => [name, services.hash(value)]))
}

/** Flattens one level of nesting, so that `config` becomes `config.memory`, `config.cores` and so on. */
function flattenPart([name, value]: [string, unknown]): [string, unknown][] {
  if (typeof value !== 'object' || value === null) return [[name, value]]
  return Object.entries(value).map(([key, inner]) => [`${name}.${key}`, inner])
}

const describeEssentials = ({ essentials, job, risk }: RunPlan, { catalogue }: DispatchServices) => ({
  worker: catalogue.workerName(job.worker),
  essentials,
  risk: risk ?? null,
})

/** Returns whether the plan has the essentials that the job was scheduled with, or `false` if the job stored none. */
export function hasSameEssentials(job: OrderedJob, plan: RunPlan, services: DispatchServices): boolean {
  if (job.essentials === undefined) return false
  // Jobs in an older storage format have a single hash for all essentials.
  if (typeof job.essentials === 'string') return job.essentials === services.hash(describeEssentials(plan, services))
  return listChangedEssentials(job, plan, services).length === 0
}

/**
 * Returns the names of the essentials that have changed, such as `memory`. The list is empty if the job has no per-part
 * hashes.
 */
export function listChangedEssentials({ essentials }: OrderedJob, plan: RunPlan, services: DispatchServices): string[] {
  if (typeof essentials !== 'object') return []

  const current = hashEssentials(plan, services) ?? {}
  const changed = Object.keys({ ...essentials, ...current }).filter((name) => essentials[name] !== current[name])
  return [...new Set(changed.map((name) => name.replace(/^\w+\./, '')))]
}
