/**
 * The shared implementation of `vm start`, `stop`, `shutdown`, `reboot`, `reset`, `suspend` and `resume`. Each
 * command's own file passes its action and texts to `powerCommand`.
 *
 * A command only plans the change, and the `guest-power` worker sends the request later. Planning rejects actions that
 * can't work in the guest's current state (see `power-actions.ts`). There are three special cases:
 *
 * - A command with `bulk` also accepts filters, as in `vm stop tag:lab`, and plans one job for all matching guests.
 * - If the user schedules the command with `at:`, we assume that the guest will be in the required state by then.
 * - A guest under HA is started and stopped by the HA manager, so it gets different warnings and shell commands.
 */

import { z } from 'zod'
import {
  type Command,
  type CommonPlanContext,
  type DeclaredWorker,
  defineCommand,
  type Example,
  type Phrases,
  type Plan,
  planJob,
  type Risk,
  transientWarning,
} from '../../core/command.ts'
import { isWorking } from '../../core/evidence/guest-condition.ts'
import { isHaMoving } from '../../core/evidence/ha-protection.ts'
import { readResources } from '../../core/guests/find.ts'
import { interpolate, type Language, type Translate, type WrittenTexts } from '../../core/language.ts'
import { type Field, optionalField } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { readPermissions } from '../../core/permissions.ts'
import type { Placeholders, Template, Translation } from '../../core/placeholders.ts'
import { formatDuration } from '../../core/time.ts'
import { arg } from '../../core/values/args.ts'
import type { JobRequest, Worker } from '../../core/worker.ts'
import { describeStatus } from './describe-guest.ts'
import { listConnectedAddresses, withStartGuard, withStartGuardFor } from './guards/start-guard.ts'
import {
  type GuestFacts,
  getConfirmedState,
  getEssentialState,
  guestCliName,
  guestTitle,
  hasAgent,
  readGuest,
} from './guest.ts'
import { type PowerAction, refuseImpossible, stateAfter } from './power-actions.ts'
import { powerEn, powerError, powerEs } from './power-texts.ts'
import { judgeState, readCondition } from './read-condition.ts'
import {
  bulkCommandDefaults,
  filterText,
  planBulkJob,
  type SelectionArgs,
  selectGuests,
  selectionArgs,
  singleGuest,
} from './selection.ts'
import { readStranding } from './stranded/stranded.ts'
import { guestsEn, guestsEs } from './texts.ts'

interface PowerPayload {
  vmid: number
  kind: 'qemu' | 'lxc'
  name: string
  action: PowerAction
  timeoutSeconds?: number | undefined
  force?: boolean | undefined
}

type PowerWorker = Pick<Worker, 'permissions'> & { job(order: PowerPayload): JobRequest }

type PowerStrings = Translation<typeof powerEn.strings> &
  Required<Omit<PowerText, 'summary' | 'act' | 'aliases' | 'args'>>

type PowerContext = CommonPlanContext<SelectionArgs & { timeout?: number | undefined; force?: boolean | undefined }> & {
  translate: Translate<PowerStrings>
}

interface PowerText {
  summary: string
  act: string
  aliases: readonly string[]
  args?: { timeout: string; force?: string }
  /** The title of the planned action, such as "Start VM 100 (web1)". */
  title: Template<'guest'>
  /** The title while the job runs, such as "Starting VM 100 (web1)". */
  running: Template<'guest'>
  /** A warning to show the user beforehand. */
  warning?: Template<'vmid'>
  /** An additional warning for guests that HA manages. */
  underHa?: Template<'name' | 'vmid'>
  /** What to click in the Proxmox UI, after selecting the guest, to do the same thing. */
  click: Template<never>
}

/** Checks at compile time that the texts only use known placeholders, since `Template` itself accepts any string. */
type WithKnownPlaceholders<En> = {
  [Key in keyof En & keyof PowerText]: Placeholders<En[Key]> extends Placeholders<PowerText[Key]>
    ? unknown
    : { error: 'The text has a placeholder that gets no value'; allowed: Placeholders<PowerText[Key]> }
}

interface PowerCommand {
  action: PowerAction
  risk: Risk
  waitsForCommands?: NonNullable<Command['waitsForCommands']>
  /** The `guest-bulk` worker. Set it if the command also accepts a tag, node or pool instead of a single guest. */
  bulk?: DeclaredWorker & Parameters<typeof planBulkJob>[2]
  args?: { timeout?: z.ZodType<number>; force?: z.ZodType<boolean> }
  text: Readonly<Record<Language, PowerText>>
  phrases: Phrases
  examples: readonly Example[]
}

/**
 * Defines a command that starts, stops or pauses a guest. The command rejects actions that the guest's state doesn't
 * allow, and otherwise plans a job for `worker`, which is the `guest-power` worker.
 */
export function powerCommand<const En extends PowerText, const Es extends PowerText>(
  worker: PowerWorker,
  options: Omit<PowerCommand, 'text'> & { text: WrittenTexts<En, Es> & { en: NoInfer<WithKnownPlaceholders<En>> } },
): Command {
  const command: PowerCommand = options
  const { action, bulk, args: actionArgs = {}, text, ...definition } = command

  // Without `bulk`, `guest` is required and the other selection arguments are never read, so the cast is safe.
  const guestArgs = bulk ? selectionArgs : ({ guest: arg.guest() } as unknown as typeof selectionArgs)
  const { pools, dependentArguments } = bulkCommandDefaults
  const scope = bulk ? { pools, dependentArguments } : { pools: ['guest'] as const }

  return defineCommand({
    ...definition,
    ...scope,
    role: 'operator',
    permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
    workers: bulk ? [worker, bulk] : [worker],
    args: z.object({ ...guestArgs, ...actionArgs }),
    positionals: ['guest'],
    text: {
      en: mergeSharedTexts(text.en, powerEn, bulk && guestsEn.selectionArgs),
      es: mergeSharedTexts(text.es, powerEs, bulk && guestsEs.selectionArgs),
    },
    async plan(planContext) {
      // Cast to restore the types of `timeout` and `force`, which are lost because only some actions have them.
      const context = planContext as PowerContext
      // Without a single guest, the user gave filters such as `tag:lab`.
      const typedGuest = singleGuest(context.args)
      if (typedGuest === undefined) return planForSelection(context, command)

      const currentFacts = await readGuest(context.proxmox, typedGuest, context.cluster, context.signal)
      // `isForLater` means that the user scheduled the command with `at:`.
      const facts = context.isForLater ? assumeRequiredState(action, currentFacts) : currentFacts
      // Proxmox lists a VM whose start is hanging as running, so check its start tasks before saying "already running".
      const mayOnlySeemRunning = action === 'start' && isWorking(facts.state)
      const { condition } = mayOnlySeemRunning
        ? await readCondition(context.proxmox, facts.guest)
        : judgeState(facts.state)
      if (action === 'start' && condition === 'stopped' && !context.isForLater) await refuseStranded(context, facts)
      refuseImpossible(action, facts, condition)
      // While a guest is frozen in HA, a request to stop it would be dropped. A start is fine, because HA stores it.
      const needsHaNow = ['stop', 'shutdown'].includes(action) && facts.state.haManaged && !context.isForLater
      if (needsHaNow && facts.guest.haState === 'freeze') throw powerError('frozen-in-ha', { name: facts.guest.name })

      const plan = planForGuest(context, command, facts, worker)
      // If we assumed a different state for a scheduled job, warn the user about the real one.
      if (plan.kind === 'job' && facts !== currentFacts) {
        const warning = currentFacts.state.status === 'stopped' ? 'stoppedNow' : 'runningNow'
        plan.warnings.unshift(context.translate(warning, { name: facts.guest.name }))

        // Remove the status field, which would show the assumed state.
        const { labels } = context.strings
        plan.fields = plan.fields.filter(({ name }) => name !== labels.status)
      }
      if (action !== 'start') return plan

      const start = { guest: facts.guest, addresses: listConnectedAddresses(facts.config) }
      return withStartGuard(context, facts, [start], plan)
    },
  })
}

/**
 * Throws if HA has given up on the guest or is moving it, on a node that lacks one of its disks. The usual advice for
 * those states would only make HA fail again.
 */
async function refuseStranded({ proxmox, services, cluster, signal }: PowerContext, facts: GuestFacts): Promise<void> {
  const { guest } = facts
  if (guest.haState !== 'error' && !isHaMoving(guest.haState)) return

  const sources = { volumeReader: services.volumes(cluster), resources: facts, mayLackVolume: true, signal }
  const stranding = await bestEffort(readStranding(proxmox, guest, sources), "the guest's HA state is checked next")
  if (!stranding) return

  const values = {
    name: guest.name,
    vmid: guest.vmid,
    node: guest.node,
    key: stranding.key,
    storage: stranding.storage,
  }
  throw powerError(stranding.lacks === 'storage' ? 'is-stranded' : 'lacks-disk', values)
}

/**
 * Returns the facts with the state that a scheduled action will need. For example, users schedule a shutdown for the
 * night and a start for the morning, so we must accept the start although the guest is running now.
 */
function assumeRequiredState(action: PowerAction, facts: GuestFacts): GuestFacts {
  const { status } = facts.state
  const withStatus = (assumed: typeof status): GuestFacts => ({
    ...facts,
    state: { ...facts.state, status: assumed, uptime: 0 },
  })

  if (action === 'start' && isWorking(facts.state)) return withStatus('stopped')
  if (status === 'stopped' && action !== 'start' && action !== 'resume') return withStatus('running')
  return facts
}

async function planForSelection(context: PowerContext, { action, bulk, text }: PowerCommand): Promise<Plan> {
  const { args, translate } = context
  const { timeout: seconds, force } = args
  const afterTimeout = force ? 'thenStopped' : 'thenRunningWithoutHa'

  const selected = await selectGuests(context)
  const plan = planBulkJob(context, selected, bulk!, {
    worker: 'guest-power',
    // With `maySkip`, the job skips a guest that needs no action instead of failing on it.
    options: { action, timeoutSeconds: seconds, force: force || undefined, maySkip: true },
    fields: optionalField(translate('timeout'), seconds && translate(afterTimeout, { seconds })),
    warnings: text.en.warning ? [translate('warning', { vmid: filterText(args) })] : [],
    shell: (guest) => `${guestCliName(guest)} ${action} ${guest.vmid}`,
  })
  // Keep the job from running at the same time as a change to HA.
  if (plan.kind === 'job' && selected.guests.some(({ haState }) => haState !== undefined)) plan.reserves = 'ha'
  if (action !== 'start') return plan

  // `selected` only lists the guests that match the filters, and the guard has to see all of them.
  return withStartGuardFor(context, await readResources(context.proxmox, context.signal), selected.guests, plan)
}

function planForGuest(
  { args, translate, strings }: PowerContext,
  { action, text }: PowerCommand,
  facts: GuestFacts,
  worker: PowerWorker,
): Plan {
  const { labels, guestStates, guests } = strings
  const { guest, state } = facts
  const { name, vmid, node, kind } = guest
  const seconds = args.timeout
  // HA always forces the guest off when a shutdown times out.
  const force = args.force || (action === 'shutdown' && state.haManaged)

  const before = describeStatus(state.status, { guestStates })
  const after = guestStates[stateAfter[action]]
  const fields: Field[] = [
    { name: labels.node, value: node },
    { name: labels.status, value: before === after ? before : `${before} → ${after}` },
  ]
  if (state.uptime > 0) {
    const uptime = formatDuration(state.uptime)
    // Label the uptime as "before the reboot", because this field is still shown with the job's result.
    fields.push({ name: labels.uptime, value: action === 'reboot' ? translate('beforeReboot', { uptime }) : uptime })
  }
  if (seconds !== undefined) {
    fields.push({ name: translate('timeout'), value: translate(force ? 'thenStopped' : 'thenRunning', { seconds }) })
  }

  const warnings: string[] = []
  if (seconds !== undefined && !hasAgent(facts)) warnings.push(translate('noAgent'))
  // `text.en` only tells us whether this command has the optional text. `translate` picks the user's language.
  if (text.en.warning) warnings.push(translate('warning', { vmid }))
  const haWarnings: string[] = []
  const isStartPostponed = action === 'start' && guest.haState === 'freeze'
  if (isStartPostponed) haWarnings.push(translate('startPostponed', { name }))
  else if (text.en.underHa && state.haManaged) haWarnings.push(translate('underHa', { name, vmid }))

  const job = worker.job({ vmid, kind, name, action, timeoutSeconds: seconds, force: force || undefined })
  return planJob(job, {
    title: translate('title', { guest: guestTitle(guest) }),
    running: translate('running', { guest: guestTitle(guest) }),
    node,
    fields,
    warnings: [...warnings, ...haWarnings.map(transientWarning)],
    explain: {
      shell: [buildShellLine(action, facts, { seconds, force })],
      clicks: [interpolate(guests.clickSelect, { vmid, name, node }), translate('click')],
    },
    state: getConfirmedState(facts),
    essentialState: getEssentialState(facts, job),
    reserves: state.haManaged ? 'ha' : undefined,
  })
}

/** Builds the equivalent shell command for `--explain`. */
function buildShellLine(
  action: PowerAction,
  { guest, state, tool, sid }: GuestFacts,
  { seconds, force }: { seconds: number | undefined; force: boolean | undefined },
): string {
  const isStop = action === 'stop' || action === 'shutdown'
  if (state.haManaged && isStop) return `ha-manager crm-command stop ${sid} ${seconds ?? 0}`
  if (state.haManaged && action === 'start') return `ha-manager set ${sid} --state started`

  const options = seconds === undefined ? '' : ` --timeout ${seconds}${force ? ' --forceStop 1' : ''}`
  return `${tool} ${action} ${guest.vmid}${options}   # ${guest.node}`
}

/** Combines one command's texts with those that all power commands share, in the shape that `defineCommand` takes. */
function mergeSharedTexts(
  { summary, act, aliases, args, ...strings }: PowerText,
  shared: Translation<typeof powerEn>,
  selection: object | undefined,
) {
  return {
    summary,
    act,
    aliases,
    args: { guest: shared.guest, ...selection, ...args } as Record<keyof SelectionArgs | 'timeout' | 'force', string>,
    strings: { ...shared.strings, ...strings } as PowerStrings,
    errors: shared.errors,
  }
}
