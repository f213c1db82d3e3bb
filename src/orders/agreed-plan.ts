/**
 * Computes the hashes by which a newly made plan is compared with the one that users agreed to. plan-changes.ts decides
 * which differences they are asked about.
 *
 * `planHash` covers the whole plan. `hashWork` and `hashFacts` hash each part separately, such as `node` or
 * `config.memory`, so that we can tell the user what changed without storing a guest's configuration.
 */
import type { ChangePlan, JobPlan } from '../core/command.ts'
import type { Order, OrderedJob, PartHashes } from '../core/order.ts'
import type { DispatchServices } from './events.ts'

/**
 * Returns the hash that identifies a plan in confirmations and approvals. It changes if the plan changes in any way
 * that matters.
 */
export function planHash(order: Order, plan: ChangePlan, { catalogue, hash }: DispatchServices): string {
  const risk = plan.risk === undefined ? {} : { risk: plan.risk }
  // `state` holds the facts that the plan is based on. An action runs without a job, so it has no worker or
  // payload.
  if (plan.kind === 'action') return hash({ values: order.values, state: plan.state ?? null, ...risk })
  const { worker, payload } = plan.job
  const state = plan.dangers === undefined ? plan.state : { state: plan.state, dangers: plan.dangers }
  return hash({ worker: catalogue.workerName(worker), payload, cluster: order.cluster, state, ...risk })
}

/** Hashes the parts of what the plan does: its worker and payload, or the arguments of an action. */
export function hashWork(order: Order, plan: ChangePlan, services: DispatchServices): PartHashes {
  if (plan.kind === 'action') return hashParts({ values: order.values }, services)

  const { worker, payload } = plan.job
  return hashParts({ worker: services.catalogue.workerName(worker), work: payload }, services)
}

/** Hashes the parts of what the plan is based on: its `essentialState`, or else its `state`. */
export function hashFacts(plan: ChangePlan, services: DispatchServices): PartHashes {
  if (plan.kind === 'action' || plan.essentialState === undefined) return hashParts({ state: plan.state }, services)

  // `hashWork` covers the payload.
  const { work: _work, ...facts } = plan.essentialState as Record<string, unknown>
  return hashParts(facts, services)
}

/**
 * The parts that we don't compare. A job that depends on a guest's notes or tags has them in its payload. The digest in
 * a payload changes with each edit of a configuration, and the job takes the one of its latest plan.
 */
const ignoredParts = ['config.description', 'config.tags', 'work.digest']

function hashParts(parts: object, services: DispatchServices): PartHashes {
  const flatParts = Object.entries(parts).flatMap(flattenPart)
  const compared = flatParts.filter(([name, value]) => value !== undefined && !ignoredParts.includes(name))
  return Object.fromEntries(compared.map(([name, value]) => [name, services.hash(value)]))
}

/** Flattens one level of nesting, so that `config` becomes `config.memory`, `config.cores` and so on. */
function flattenPart([name, value]: [string, unknown]): [string, unknown][] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [[name, value]]
  return Object.entries(value).map(([key, inner]) => [`${name}.${key}`, inner])
}

/** Returns the names of the parts that differ, without their prefix: `memory` for `config.memory`. */
export function listChangedParts(before: PartHashes, after: PartHashes): string[] {
  const changed = Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name])
  return changed.map((name) => name.replace(/^\w+\./, ''))
}

/** Returns whether the plan has the essentials that a job of an earlier release was scheduled with. */
export function hasSameEssentials(job: OrderedJob, plan: JobPlan, services: DispatchServices): boolean {
  if (job.essentials === undefined || plan.essentialState === undefined) return false

  const common = { worker: services.catalogue.workerName(plan.job.worker), risk: plan.risk ?? null }
  // Jobs in version 3 of the storage format have a single hash for all essentials.
  if (typeof job.essentials === 'string')
    return (
      job.essentials === services.hash({ worker: common.worker, essentials: plan.essentialState, risk: common.risk })
    )
  return listChangedParts(job.essentials, hashParts({ ...plan.essentialState, ...common }, services)).length === 0
}
