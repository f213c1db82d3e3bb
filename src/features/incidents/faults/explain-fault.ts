/**
 * Builds the reply of the `why` command for a guest that has died, is frozen or isn't responding.
 *
 * A stopped guest only counts as dead if an open incident says so, and we take the cause from that incident. A VM with
 * the status `io-error` was frozen by QEMU after a failed disk access, and we look up its cause again each time.
 */
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import type { Answer } from '../../../core/command.ts'
import { commandButton } from '../../../core/message.ts'
import { observe } from '../../../core/observed.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Guest, Proxmox, StorageOnNode } from '../../../proxmox/port.ts'
import type { SignalVerdict } from '../../watch/signals/signals.ts'
import type { RenderContext } from '../cards/incident-lines.ts'
import type { Incident } from '../incidents.ts'
import { describeCauses, describeGuestFaults, faultOutlook, faultTitle } from './fault-card.ts'
import { findFreezeCause } from './freeze-cause.ts'
import {
  activeFaultsOf,
  type FaultProblem,
  type FreezeCause,
  isDeath,
  isFreeze,
  type SilenceCause,
  toProbeCause,
} from './guest-fault.ts'
import { faultTexts } from './texts.ts'

interface GuestFacts {
  /** Undefined if the guest no longer exists, although HA may still manage it. */
  guest: Guest | undefined
  /** The guest's status according to its own node. */
  status: string | undefined
  isInBackup: boolean
  storages: readonly StorageOnNode[]
  /** The unresolved incidents. */
  incidents: readonly Incident[]
}

/**
 * Explains a guest that is frozen, or that is stopped and has an open incident for that. Otherwise returns `undefined`.
 */
export async function explainFault(
  proxmox: Pick<Proxmox, 'guestConfig'>,
  { guest, status, isInBackup, storages, incidents }: GuestFacts,
  context: RenderContext,
  options: CallOptions,
): Promise<Answer | undefined> {
  const isFrozen = status === 'io-error'
  if (!guest || (!isFrozen && status !== 'stopped')) return undefined

  const sid = sidOf(guest)
  const isOfKind = isFrozen ? isFreeze : isDeath
  const isOfGuest = (problem: FaultProblem): boolean => problem.fault.guest === sid && isOfKind(problem)
  const incident = incidents.find((candidate) => activeFaultsOf(candidate).some(isOfGuest))
  const recorded = incident && activeFaultsOf(incident).find(isOfGuest)
  // A stopped guest is explained by its incident. Without one, the result is `undefined`.
  if (!isFrozen) {
    // The general reply says what keeps HA from restarting the guest, and how to repair that.
    if (recorded?.fault.isManagedByHa) return undefined

    const card =
      recorded && describeFault(recorded, describeGuestFaults([recorded], incident, context), incident, context)
    return card && isInBackup ? postponeStart(card, context) : card
  }

  // Check the storages as they are now, because an admin may have freed up space since the incident began.
  const config = await observe(proxmox.guestConfig(guest, options))
  const cause: FreezeCause = config.isKnown
    ? findFreezeCause(config.value, guest.node, storages)
    : { code: 'storages-unread' }
  const fault = { guest: sid, name: guest.name, diagnosis: { cause } }
  const problem = { key: sid, kind: 'guest.io-error', at: recorded?.at ?? '', node: guest.node, fault }
  const text = `${faultTexts[context.language].frozenNow} ${describeCauses([problem], context)}`
  return describeFault(problem, text, incident, context)
}

/**
 * Changes the reply to advise waiting, without buttons. A dead guest is backed up like any other, and can't be started
 * while the backup holds its lock.
 */
function postponeStart(card: Answer, { strings: { ha } }: RenderContext): Answer {
  const value = `${ha.reasons['backup-runs']} ${ha.outlook.waitForLock}`
  const fields = (card.fields ?? []).map((field) =>
    field.name === ha.outlook.labels.action ? { ...field, value } : field,
  )
  return { ...card, fields, actions: [] }
}

/**
 * Explains a running guest whose network probe or agent isn't responding. This doesn't depend on an incident, since a
 * user may have resolved it.
 */
export function explainSilence(
  guest: Guest,
  { signal, atMs, agent }: SignalVerdict,
  incidents: readonly Incident[],
  context: RenderContext,
): Answer {
  const sid = sidOf(guest)
  const cause: SilenceCause = signal === 'silent' ? toProbeCause(agent) : { code: 'agent' }
  const fault = { guest: sid, name: guest.name, diagnosis: { cause } }
  const problem = { key: sid, kind: `guest.${signal}`, at: new Date(atMs).toISOString(), node: guest.node, fault }

  const incident = incidents.find((open) => activeFaultsOf(open).some((active) => active.fault.guest === sid))
  const card = describeFault(problem, describeGuestFaults([problem], { timeline: [] }, context), incident, context)
  return signal === 'silent' ? card : { ...card, state: 'warning' }
}

function describeFault(
  problem: FaultProblem,
  text: string,
  incident: Incident | undefined,
  context: RenderContext,
): Answer {
  const { labels } = context.strings.ha.outlook
  const { next, action, commands } = faultOutlook([problem], context)

  const fields = [
    { name: labels.next, value: next },
    { name: labels.action, value: action },
  ]
  if (incident) fields.push({ name: faultTexts[context.language].incident, value: `\`incident show ${incident.id}\`` })

  const actions = commands.map(({ line, label }) => commandButton(line, label))
  return { title: faultTitle([problem], context), state: 'failed', text, fields, actions }
}
