/**
 * Building blocks for the chat commands that change a single guest, such as `vm set` or `vm snapshot`.
 *
 * A command doesn't change anything itself. It reads the guest and returns a plan, which holds the job to queue, the
 * texts of the job's chat message, and the equivalent shell command and UI clicks for `--explain`. The plan also
 * records the guest's state, so that we can ask the user again if the guest changes between their confirmation and the
 * job.
 */
import {
  type CommonPlanContext,
  type JobPlan,
  type Plan,
  planJob,
  type Risk,
  type Warning,
} from '../../core/command.ts'
import { interpolate, type TranslateWith } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import { readPermissions } from '../../core/permissions.ts'
import type { Values, ValuesOf } from '../../core/placeholders.ts'
import type { JobRequest } from '../../core/worker.ts'
import { type GuestFacts, getConfirmedState, getEssentialState, guestTitle, readGuest, refuseLocked } from './guest.ts'

export const guestCommandDefaults = {
  role: 'operator',
  risk: 'changes',
  // A user whose role is limited to pools can use the command if the `guest` argument is in one of those pools.
  pools: ['guest'],
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
} as const

/**
 * The context of a command that has the texts named in `Key`, such as `'title' | 'running'`. The compiler checks that
 * those texts use no placeholders other than `Supplied`.
 */
export type WithStrings<
  Key extends string,
  Supplied extends string = never,
  Args = unknown,
> = CommonPlanContext<Args> & {
  translate: TranslateWith<Key, Supplied>
}

/** The description of a planned job: its chat message, the equivalent shell commands and clicks, and its risk. */
export type PlanDetails = Parameters<typeof planJob>[1]

/**
 * Reads the guest that a command is about to change.
 * @throws UserError if the guest is locked, and the same errors as `readGuest`
 */
export async function readUnlockedGuest(
  { proxmox, cluster, signal }: CommonPlanContext,
  typedGuest: string,
): Promise<GuestFacts> {
  const facts = await readGuest(proxmox, typedGuest, cluster, signal)
  refuseLocked(facts)
  return facts
}

export type PlanTextKey = 'title' | 'running' | 'click'

export interface GuestPlan<Name extends string = never> extends Pick<JobPlan, 'isCumulative' | 'defaults'> {
  /** Placeholder values for the command's `title`, `running` and `click` texts, in addition to `{guest}`. */
  values?: Readonly<Record<Name, string | number>>
  fields?: Field[]
  warnings?: Warning[]
  /** The equivalent shell command, to be run on the guest's node. */
  shell: string
  risk?: Risk | undefined
}

/**
 * Merges the shared placeholder values with a command's own. `Name` is inferred from `values`, and is `never` if they
 * are omitted.
 */
export function mergeValues<SharedName extends string, Name extends string>(
  sharedValues: Readonly<Record<SharedName, string>>,
  values: GuestPlan<Name>['values'],
): ValuesOf<SharedName | Name> {
  const merged: Values = { ...sharedValues, ...values }
  return merged as ValuesOf<SharedName | Name>
}

/** Builds the plan for a job on one guest. */
export function planGuestJob<Name extends string = never>(
  { translate, strings }: WithStrings<PlanTextKey, 'guest' | NoInfer<Name>>,
  facts: GuestFacts,
  job: JobRequest,
  { values, fields = [], warnings = [], shell, risk, isCumulative, defaults }: GuestPlan<Name>,
): Plan {
  const { vmid, name, node } = facts.guest
  const placeholders = mergeValues<'guest', Name>({ guest: guestTitle(facts.guest) }, values)
  const clickSelect = interpolate(strings.guests.clickSelect, { vmid, name, node })

  const plan: PlanDetails = {
    title: translate('title', placeholders),
    running: translate('running', placeholders),
    node,
    fields,
    warnings,
    explain: { shell: [`${shell}   # ${node}`], clicks: [clickSelect, translate('click', placeholders)] },
    state: getConfirmedState(facts),
    essentialState: getEssentialState(facts, job),
    isCumulative,
    defaults,
  }
  if (risk) plan.risk = risk
  return planJob(job, plan)
}
