/**
 * The `vm show` command, which shows one guest's state, addresses, backups, configuration and load, with buttons for
 * the actions that are currently possible. `vm console` builds on the same message.
 *
 * Only the guest's state and configuration are essential. We fetch the addresses, backups, snapshots, pending changes
 * and usage chart in parallel with a short timeout, so that a slow storage or guest agent only delays the reply
 * briefly.
 *
 * If the guest's node is offline, we show the output of the `why` command instead, unless the user's role is limited to
 * pools.
 */

import { z } from 'zod'
import { describeBackup } from '../../src/cluster/backups/backups.ts'
import { readGuestBackups } from '../../src/cluster/backups/ownership.ts'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { describeConfig } from '../../src/cluster/guests/config-fields.ts'
import {
  describeConfiguredLogin,
  describeUnreadAddress,
  listConfiguredAddresses,
} from '../../src/cluster/guests/configured-login.ts'
import { describeLoad, guestStateCell, haTone } from '../../src/cluster/guests/describe-guest.ts'
import { parseExpiry } from '../../src/cluster/guests/expiry/expiry.ts'
import { type GuestFacts, guestTitle, hasAgent, readGuest } from '../../src/cluster/guests/guest.ts'
import { guestButton } from '../../src/cluster/guests/guest-job.ts'
import { sidOf } from '../../src/cluster/guests/ha-state.ts'
import { guestAgentPermission } from '../../src/cluster/guests/network.ts'
import { joinGuestNames } from '../../src/cluster/guests/selection.ts'
import { isTroubled } from '../../src/cluster/guests/troubles.ts'
import { findUnreachableDisks } from '../../src/cluster/ha/why/why-facts.ts'
import { asDetail, cellToField } from '../../src/core/cards/marks.ts'
import { type Answer, answer, defineCommand, type PlanContext } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { isSwitchedOff, isWorking, judgeGuest } from '../../src/core/evidence/guest-condition.ts'
import { findGuest, readResources } from '../../src/core/guests/find.ts'
import { interpolate } from '../../src/core/language.ts'
import { type Field, maxButtons, optionalField, withField } from '../../src/core/message.ts'
import { bestEffort, observe } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Strings } from '../../src/core/ports.ts'
import { formatDuration, timestampMarkup } from '../../src/core/time.ts'
import { tryWithin } from '../../src/core/time-limit.ts'
import { arg } from '../../src/core/values/args.ts'
import { draw } from '../../src/features/charts/draw.ts'
import { readMuteFields } from '../../src/features/incidents/mutes.ts'
import { explainGuest, readGuestContext } from '../../src/features/incidents/verdicts/explain-guest.ts'
import { toDataUrl } from '../../src/features/png/data-url.ts'
import { readTestFields } from '../../src/features/restore-tests/guest-fields.ts'
import { restoreTestTexts } from '../../src/features/restore-tests/texts.ts'
import { listNotesButton, planNotes } from '../../src/features/screen/notes.ts'
import { describeAnswers } from '../../src/features/watch/signals/describe.ts'
import type { Guest, GuestConfig, GuestRef } from '../../src/proxmox/port.ts'
import type { PendingChange } from '../../src/proxmox/replies/guest.ts'
import { examples, phrases, text } from './show.text.ts'

const maxAddresses = 6
/** The longest value, in characters, that can share a line with other details on a phone. */
const maxShortDetailLength = 16
const chartTimeoutMs = 2500

type Context = PlanContext<{ guest: string }, typeof text.en>
type Translate = Context['translate']

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  pools: ['guest'],
  permissions: [
    readPermissions.cluster,
    readPermissions.guests,
    readPermissions.nodes,
    readPermissions.storages,
    guestAgentPermission,
  ],
  args: z.object({ guest: arg.guest(), notes: arg.boolean().optional() }),
  positionals: ['guest'],
  text,
  phrases,
  examples,
  plan: async (context) => (context.args.notes ? planNotes(context) : answer((await showGuest(context)).card)),
})

/** Builds the message for a guest. Also returns the guest itself, unless its node isn't responding. */
export async function showGuest(context: Context): Promise<{ card: Answer; guest?: Guest }> {
  const { args, proxmox, cluster, translate, strings, services, caller, signal } = context
  // Start reading the backups now. We can ignore a failure to find the guest, because `readGuest` reports it below.
  const backups = bestEffort(readBackupsEarly(context), '`readGuest` fails in the same way')
  let facts: GuestFacts
  try {
    facts = await readGuest(proxmox, args.guest, cluster, signal)
  } catch (error) {
    // Fall back to `why`, which works without the guest's node. Its output may mention other guests, so don't show it
    // to users whose role is limited to pools.
    const isNodeOffline = error instanceof UserError && /^(?:guest-node-offline|guest-names-unknown)/.test(error.code)
    if (!isNodeOffline || caller.pools !== undefined) throw error

    const explanation = await explainGuest(context, await readGuestContext(context), args.guest)
    return { card: withField(explanation, asDetail(describeUnreadAddress(caller.language))) }
  }
  const [details, muteFields, signals] = await Promise.all([
    readDetails(context, facts, backups),
    readMuteFields(context, sidOf(facts.guest)),
    services.signals?.read(cluster),
  ])

  const { guest } = facts
  const current = { ...facts, config: withoutPending(facts.config, details.pending) }
  // Add the monitoring result, if any, that says whether the guest responds.
  const responseFields = describeAnswers(signals, toCurrentGuest(facts), caller)
  const isUnresponsive = responseFields.some(({ tone = 'good' }) => tone !== 'good')

  const fields = [
    ...describeState(context, current, details),
    ...(isUnresponsive ? responseFields : responseFields.map(asDetail)),
    ...muteFields,
    ...describeConfig(context, current).map(asDetail),
  ]
  if (isWorking(toCurrentGuest(facts))) fields.push(...buildLoadFields(guest, translate, strings))

  const card: Answer = {
    title: buildTitle(context, facts),
    fields: putLongDetailsLast(withoutSizesInBars(fields, strings)),
  }
  if (isTroubled(toCurrentGuest(facts)) || isUnresponsive) card.state = 'warning'
  if (details.chart)
    card.image = { alt: translate('picture', { guest: guestTitle(guest) }), url: toDataUrl(details.chart) }

  const buttons = listActions(facts).map((action) => guestButton(action, guest.vmid, strings))
  if (isUnresponsive && guest.kind === 'qemu') buttons.unshift(guestButton('vm screen', guest.vmid, strings))
  const notesButtons = listNotesButton(guest.vmid, facts.config, caller)
  card.actions = [...buttons.slice(0, maxButtons - notesButtons.length), ...notesButtons]
  return { card, guest }
}

/** Moves long details to the end, so that the short ones can share lines on a phone. */
function putLongDetailsLast(fields: readonly Field[]): Field[] {
  const isLongDetail = ({ weight, value }: Field): boolean => weight === 'detail' && value.length > maxShortDetailLength
  return fields.toSorted((a, b) => Number(isLongDetail(a)) - Number(isLongDetail(b)))
}

/** Drops the CPU and memory size if a usage bar already shows it. */
function withoutSizesInBars(fields: readonly Field[], { labels }: Strings): Field[] {
  const bars = fields.filter(({ percent }) => percent !== undefined)
  const isInBar = ({ name, value }: Field): boolean =>
    (name === labels.cpu || name === labels.memory) && bars.some((bar) => bar.value.includes(` ${value}`))
  return fields.filter((field) => !isInBar(field))
}

/**
 * Combines the guest's entry in the cluster's list with its live status, and whether any of its disks is unreachable.
 */
const toCurrentGuest = ({ guest, state, config, storages }: GuestFacts): Guest & { isStorageUnavailable: boolean } => ({
  ...guest,
  status: state.status,
  isStorageUnavailable: findUnreachableDisks({ storages }, guest.node, parseConfig(config).disks).length > 0,
})

/**
 * Reads the guest's backups. That takes two requests in a row, so we start it without waiting for the guest's
 * configuration.
 */
async function readBackupsEarly({ args, proxmox, services, cluster, signal: planSignal }: Context) {
  const resources = await readResources(proxmox, planSignal)
  const { vmid } = findGuest(resources.guests, args.guest, cluster)
  return proxmox.pace.tryWithin('urgent', (signal) =>
    readGuestBackups({ proxmox, services, cluster, signal }, resources, vmid),
  )
}

type Details = Awaited<ReturnType<typeof readDetails>>

/** Reads the optional parts of the message. A part that can't be read in time is `undefined` or marked as unknown. */
async function readDetails(
  { proxmox, strings, services, cluster, caller }: Context,
  facts: GuestFacts,
  backupReading: ReturnType<typeof readBackupsEarly>,
) {
  const { guest } = facts
  const isRunning = isWorking(toCurrentGuest(facts))
  const reportsAddresses = isRunning && hasAgent(facts)

  const drawChart = async () => {
    const samples = await proxmox.pace.tryWithin('urgent', () => proxmox.guestUsage(guest, 'day'))
    if (!samples) return undefined

    const hasRun = isRunning || samples.some(({ cpu }) => cpu !== undefined)
    const labels = strings.guests.chart
    return hasRun
      ? tryWithin(chartTimeoutMs, (signal) => draw({ kind: 'usage', period: 'day', samples, labels }, signal))
      : undefined
  }

  const [addresses, backups, snapshots, pending, chart] = await Promise.all([
    reportsAddresses ? observe(proxmox.pace.within('urgent', () => proxmox.guestAddresses(guest))) : undefined,
    backupReading,
    proxmox.pace.tryWithin('urgent', () => proxmox.snapshots(guest)),
    proxmox.pace.tryWithin('urgent', () => proxmox.pendingChanges(guest)),
    drawChart(),
  ])
  // Look up whether the newest backup has passed a restore test.
  const testFields =
    backups &&
    (await proxmox.pace.tryWithin('urgent', () =>
      readTestFields({ proxmox, services, cluster, caller }, facts, backups),
    ))
  return { addresses, backups, testFields, snapshots, pending, chart }
}

/**
 * Returns the configuration that is in effect now. Proxmox reports it as it will be after the next reboot, so we undo
 * the pending changes.
 */
function withoutPending(config: GuestConfig, pending: readonly PendingChange[] = []): GuestConfig {
  const current = { ...config }
  for (const { key, now } of pending) {
    if (now === undefined) delete current[key]
    else current[key] = now
  }
  return current
}

/** Returns the commands to offer as buttons. A locked guest gets none, except that a hibernated one can be started. */
function listActions(facts: GuestFacts): Parameters<typeof guestButton>[0][] {
  const { guest, config, state } = facts
  if (config.lock !== undefined) return config.lock === 'suspended' ? ['vm start'] : []
  if (guest.template) return ['vm clone']

  const condition = judgeGuest(toCurrentGuest(facts))
  if (condition === 'stopped') return ['vm start', 'vm snapshot', 'backup run']
  if (condition === 'works') return ['vm shutdown', 'vm reboot', 'vm snapshot', 'backup run']

  // A `frozen` VM was paused by an I/O error. In `prelaunch`, its process exists but hasn't begun to execute.
  const canResume = condition === 'paused' || condition === 'frozen' || state.status === 'prelaunch'
  return canResume ? ['vm resume', 'vm stop'] : ['vm stop']
}

/**
 * Returns the URL of the Proxmox web interface with the guest selected. Users can sign in there with their own account,
 * whereas the bare console page has no sign-in form.
 */
export const guestPageUrl = (webUrl: string, { kind, vmid }: GuestRef): string => `${webUrl}/#v1:0:=${kind}%2F${vmid}`

function buildTitle({ translate, strings }: Context, facts: GuestFacts): string {
  const { guest, state } = facts
  const isStopped = isSwitchedOff(state) && !guest.template
  const stoppedText = translate(guest.kind === 'qemu' ? 'stoppedVm' : 'stoppedContainer')
  const current = toCurrentGuest(facts)
  let stateText = guestStateCell(current, strings).text
  // A stopped guest has its own texts, because the Spanish word differs between a VM and a container.
  if (isStopped) {
    const isInBackup = judgeGuest(current) === 'in-backup'
    stateText = isInBackup ? interpolate(strings.ha.outlook.inBackup, { state: stoppedText }) : stoppedText
  }

  const values = { guest: guestTitle(guest), node: guest.node, state: stateText }
  return translate(state.status === 'unknown' ? 'titleUnknown' : 'title', values)
}

function describeState(context: Context, facts: GuestFacts, details: Details): Field[] {
  const { translate, strings, caller } = context
  const { none, unknown } = strings.common
  const { guest, state, config } = facts
  const { snapshots, pending } = details
  const isRunning = isWorking(toCurrentGuest(facts))

  const status = guestStateCell(toCurrentGuest(facts), strings)
  const statusText = isRunning ? `${status.text}, ${formatDuration(state.uptime)}` : status.text
  const snapshotNames = snapshots ? joinGuestNames(snapshots.toReversed(), strings) || none : unknown
  const pendingLines = pending?.map(({ key, next }) => `${key}: ${next ?? none}`)
  const expiresAt = parseExpiry(config.description)

  const fields = [
    cellToField(strings.labels.status, { ...status, text: statusText }),
    describeHa(facts, translate),
    ...optionalField(translate('lock'), config.lock),
    ...describeAccess(context, facts, details),
    asDetail({ name: translate('lastBackup'), value: describeLastBackup(context, details) }),
    // If there are backups but their restore test couldn't be read, show it as unknown.
    ...(details.testFields ?? optionalField(restoreTestTexts[caller.language].test, details.backups && unknown)),
    asDetail({ name: 'Snapshots', value: snapshotNames }),
    ...optionalField(strings.guests.expires, expiresAt && timestampMarkup(expiresAt * 1000, caller)),
    ...optionalField(translate('pending'), pendingLines?.join('\n') ?? unknown),
  ]
  if (isRunning) fields.push(asDetail(describeConsole(context, guest)))
  return fields
}

/**
 * Builds the console link. The simulator implements the Proxmox API but not its web pages, so there is no link there.
 */
function describeConsole({ proxmox, translate, services }: Context, guest: GuestRef): Field {
  if (services.isSimulated) return { name: translate('console'), value: translate('noConsole') }
  return { name: translate('console'), value: translate('open'), url: guestPageUrl(proxmox.webUrl, guest) }
}

/** Builds the address and login fields. If the guest reports no address, the configured one is shown instead. */
function describeAccess(context: Context, facts: GuestFacts, details: Details): Field[] {
  const { strings, caller } = context
  const reported = details.addresses?.isKnown ? details.addresses.value : []
  const configuredFields = describeConfiguredLogin(facts, reported, caller.language)
  if (!isWorking(toCurrentGuest(facts))) return configuredFields

  if (reported.length === 0 && listConfiguredAddresses(facts).length > 0) return configuredFields

  return [
    { name: strings.guests.address, value: describeAddresses(context, facts.guest, details) },
    ...configuredFields,
  ]
}

function describeAddresses({ translate, strings }: Context, guest: Guest, { addresses }: Details): string {
  const { unknown } = strings.common
  if (addresses?.isKnown) return addresses.value.slice(0, maxAddresses).join(', ') || unknown
  if (addresses?.reason.isTimeout) return translate('addressLate')
  return guest.kind === 'qemu' ? translate('needsAgent') : unknown
}

function describeLastBackup({ strings, caller }: Context, { backups: list }: Details): string {
  const newest = list?.backups.find(({ isDamaged }) => !isDamaged)
  if (newest) return describeBackup(newest, caller)

  const { none, unknown } = strings.common
  const isListComplete = list?.unread.length === 0
  return isListComplete ? none : unknown
}

function describeHa({ guest, state }: GuestFacts, translate: Translate): Field {
  if (!state.haManaged) return asDetail({ name: 'HA', value: translate('noHa') })
  return { name: 'HA', value: guest.haState ?? '…', tone: haTone(guest.haState ?? 'queued') }
}

/**
 * Builds the CPU and memory usage fields from the cluster's resource list. We don't use the guest's own status
 * endpoint, because it measures CPU since the previous call and returns 0 the first time.
 */
function buildLoadFields(guest: Guest, translate: Translate, strings: Strings): Field[] {
  const load = describeLoad(guest)
  if (load === 'unknown') {
    return (['cpuUsage', 'memoryUsage'] as const).map((key) => ({
      name: translate(key),
      value: strings.common.unknown,
    }))
  }

  const percent = load.cpuPercent
  return [
    {
      name: translate('cpuUsage'),
      value: interpolate(strings.labels.cpuLoad, { percent, cores: guest.cpus }),
      percent,
    },
    cellToField(translate('memoryUsage'), load.memory),
  ]
}
