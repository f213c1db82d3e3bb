/**
 * Decides whether a new plan is still the one that people agreed to.
 *
 * A plan says what a command would do, and it is made again right before its job runs. After a confirmation, `planHash`
 * must match the agreed one, unless the plan only has fewer warnings. A scheduled job may wait for days, so it can also
 * match by its `essentials`, the facts that the command names as decisive. For example, new tags on the guest do not
 * stop such a job, but another memory size does.
 */
import type { ChangePlan, RunPlan } from '../core/command.ts'
import type { Order, OrderedJob } from '../core/order.ts'
import type { DispatchServices } from './events.ts'

/** Identifies what people confirm and approve: if the plan changes in a way that matters, so does its hash. */
export function planHash(order: Order, plan: ChangePlan, { catalogue, hash }: DispatchServices): string {
  const risk = plan.risk === undefined ? {} : { risk: plan.risk }
  if (plan.kind === 'act') return hash({ values: order.values, state: plan.state ?? null, ...risk })
  const { worker, payload } = plan.job
  return hash({ worker: catalogue.workerName(worker), payload, cluster: order.cluster, state: plan.state, ...risk })
}

/** Whether people who agreed to the plan with `agreedHash` have agreed to this one: it is the same, or has fewer warnings. */
export function isAgreedPlan(
  plan: ChangePlan,
  agreedHash: string | undefined,
  order: Order,
  services: DispatchServices,
): boolean {
  const riskierStates = plan.kind === 'run' ? (plan.riskierStates ?? []) : []

  return [plan.state, ...riskierStates].some((state) => planHash(order, { ...plan, state }, services) === agreedHash)
}

/** A guest's notes and tags. A job that depends on one has it in its payload, which is compared. */
const harmlessParts = ['config.description', 'config.tags']

/**
 * Identifies a plan over days, in which more changes around it than in the minutes of a confirmation. Not every plan can be.
 * Each part, such as `node` or `config.memory`, has a hash of its own, so that a difference can be named.
 */
export function hashEssentials(plan: RunPlan, services: DispatchServices): Record<string, string> | undefined {
  if (plan.essentials === undefined) return undefined

  const { worker, essentials, risk } = describeEssentials(plan, services)
  const parts = Object.entries({ ...(essentials as object), worker, risk }).flatMap(splitPart)
  const compared = parts.filter(([name, value]) => value !== undefined && !harmlessParts.includes(name))
  return Object.fromEntries(compared.map(([name, value]) => [name, services.hash(value)]))
}

function splitPart([name, value]: [string, unknown]): [string, unknown][] {
  if (typeof value !== 'object' || value === null) return [[name, value]]
  return Object.entries(value).map(([key, inner]) => [`${name}.${key}`, inner])
}

const describeEssentials = ({ essentials, job, risk }: RunPlan, { catalogue }: DispatchServices) => ({
  worker: catalogue.workerName(job.worker),
  essentials,
  risk: risk ?? null,
})

export function hasSameEssentials(job: OrderedJob, plan: RunPlan, services: DispatchServices): boolean {
  if (job.essentials === undefined) return false
  if (typeof job.essentials === 'string') return job.essentials === services.hash(describeEssentials(plan, services))
  return listChangedEssentials(job, plan, services).length === 0
}

/** The names of the parts that differ, such as `memory`. A job that has no hashes of parts gives none. */
export function listChangedEssentials({ essentials }: OrderedJob, plan: RunPlan, services: DispatchServices): string[] {
  if (typeof essentials !== 'object') return []

  const current = hashEssentials(plan, services) ?? {}
  const changed = Object.keys({ ...essentials, ...current }).filter((name) => essentials[name] !== current[name])
  return [...new Set(changed.map((name) => name.replace(/^\w+\./, '')))]
}
