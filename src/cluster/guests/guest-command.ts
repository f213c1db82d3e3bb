/**
 * Building blocks for the chat commands that change one guest, such as `vm set` or `vm snapshot`.
 *
 * A command does not change anything itself. It reads the guest and returns a plan: the job to queue, the texts of its
 * card, and the equivalent shell line and clicks for `--explain`. The plan also records the guest's state, so that the
 * person is asked again if the guest changes between their confirmation and the job.
 */
import { type CommonPlanContext, type Plan, planJob, type Risk, type RunPlan } from '../../core/command.ts'
import { interpolate, type TranslateWith } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import { readPermissions } from '../../core/permissions.ts'
import type { Values, ValuesOf } from '../../core/placeholders.ts'
import type { JobRequest } from '../../core/worker.ts'
import { type GuestFacts, getConfirmedState, getPlanEssentials, guestTitle, readGuest, refuseLocked } from './guest.ts'

export const guestCommandDefaults = {
  also: ['ct'],
  role: 'operator',
  risk: 'changes',
  pools: ['guest'],
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
} as const

/** The context of any command that has these texts, if they need no value but the `Supplied` ones. */
export type WithStrings<
  Key extends string,
  Supplied extends string = never,
  Args = unknown,
> = CommonPlanContext<Args> & {
  translate: TranslateWith<Key, Supplied>
}

/** What a plan says about its job: the card, the equivalent shell lines and clicks, and its risk. */
export type PlanDetails = Parameters<typeof planJob>[1]

/** Reads the guest that a command is about to change. @throws UserError if it is locked, and as `readGuest` */
export async function readUnlockedGuest(
  { proxmox, cluster, signal }: CommonPlanContext,
  typedGuest: string,
): Promise<GuestFacts> {
  const facts = await readGuest(proxmox, typedGuest, cluster, signal)
  refuseLocked(facts)
  return facts
}

export type PlanTextKey = 'title' | 'running' | 'click'

export interface GuestPlan<Name extends string = never> extends Pick<RunPlan, 'isCumulative'> {
  /** For the texts `title`, `running` and `click` of the command, in addition to `{guest}`. */
  values?: Readonly<Record<Name, string | number>>
  fields?: Field[]
  warnings?: string[]
  /** The shell line that does the same on the node of the guest. */
  shell: string
  risk?: Risk | undefined
}

/** Adds a command's values to those of its plan. `Name` is inferred from them, so it is `never` if they are left out. */
export function mergeValues<Own extends string, Name extends string>(
  own: Readonly<Record<Own, string>>,
  values: GuestPlan<Name>['values'],
): ValuesOf<Own | Name> {
  const merged: Values = { ...own, ...values }
  return merged as ValuesOf<Own | Name>
}

/** The plan of a job on one guest. A confirmation holds as long as the guest's state and configuration stay the same. */
export function planGuestJob<Name extends string = never>(
  { translate, services, caller }: WithStrings<PlanTextKey, 'guest' | NoInfer<Name>>,
  facts: GuestFacts,
  job: JobRequest,
  { values, fields = [], warnings = [], shell, risk, isCumulative }: GuestPlan<Name>,
): Plan {
  const { vmid, name, node } = facts.guest
  const placeholders = mergeValues<'guest', Name>({ guest: guestTitle(facts.guest) }, values)
  const clickSelect = interpolate(services.strings[caller.language].guests.clickSelect, { vmid, name, node })

  const plan: PlanDetails = {
    title: translate('title', placeholders),
    running: translate('running', placeholders),
    node,
    fields,
    warnings,
    explain: { shell: [`${shell}   # ${node}`], clicks: [clickSelect, translate('click', placeholders)] },
    state: getConfirmedState(facts),
    essentials: getPlanEssentials(facts, job),
    isCumulative,
  }
  if (risk) plan.risk = risk
  return planJob(job, plan)
}
