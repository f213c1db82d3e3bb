/**
 * Finds the HA guests of a dead node that HA will never recover (held guests), and explains how to free them.
 *
 * For example, HA freezes a node's guests when the node announces a reboot, and then waits forever for it to return.
 * `node rescue` can move a guest manually, but not while HA manages it, so the user first has to set its HA state to
 * `ignored`.
 */
import { UserError } from '../../../core/errors.ts'
import { defineTexts, defineTranslation, interpolate, type Language } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import type { Guest, HaResource } from '../../../proxmox/port.ts'
import { guestTitle } from '../../guests/guest.ts'
import { disarmedState, type HaSnapshot, sidOf } from '../../guests/ha-state.ts'

const reasons = ['frozen', 'error', 'disabled', 'disarmed'] as const
type Reason = (typeof reasons)[number]

export interface HeldGuest {
  guest: Guest
  reason: Reason
}

const en = {
  frozen: {
    name: 'Free the guests that HA has frozen',
    why: 'HA froze them for a reboot or shutdown, and waits for {node}.',
  },
  error: { name: 'Free the guests in the HA state error', why: 'HA leaves them alone until somebody disables them.' },
  disabled: { name: 'Free the guests that are disabled in HA', why: 'HA does not move disabled guests.' },
  disarmed: { name: 'Free the guests of the disarmed HA', why: 'HA recovers nothing while it is disarmed.' },
  more: 'The same for {count} more: ha status',
  rescue: 'Then move them: node rescue {node}',
} as const

const es = defineTranslation(en, {
  frozen: {
    name: 'Liberar los guests que HA congeló',
    why: 'HA los congeló por un reinicio o apagado, y espera a {node}.',
  },
  error: {
    name: 'Liberar los guests en el estado error de HA',
    why: 'HA no los toca hasta que alguien los desactive.',
  },
  disabled: { name: 'Liberar los guests desactivados en HA', why: 'HA no mueve los guests desactivados.' },
  disarmed: { name: 'Liberar los guests de HA desarmada', why: 'HA no recupera nada mientras está desarmada.' },
  more: 'Lo mismo para {count} más: ha status',
  rescue: 'Después muévelos: node rescue {node}',
})

const texts = defineTexts({ en, es })

/** How many guests we list. That many lines fit into one message field on every chat platform. */
const maxListedCount = 5

export function findHeldGuests(snapshot: HaSnapshot, node: string): HeldGuest[] {
  const guests = snapshot.guests.filter((guest) => guest.node === node).sort((a, b) => a.vmid - b.vmid)
  return guests.flatMap((guest) => {
    const resource = snapshot.managed.find(({ sid }) => sid === sidOf(guest))
    const reason = resource && findReason(snapshot, resource, node)
    return reason ? [{ guest, reason }] : []
  })
}

/**
 * Returns why HA won't recover the guest, or `undefined` if HA will recover it or is told to ignore it. Mirrors the
 * state machine of Proxmox's HA manager (`manage` in PVE/HA/Manager.pm).
 */
function findReason(snapshot: HaSnapshot, { sid, state: requested }: HaResource, node: string): Reason | undefined {
  if (requested === 'ignored') return undefined

  const entry = snapshot.entries.find((candidate) => candidate.sid === sid)
  // `crmState` is the HA manager's internal state, and `state` is the one that Proxmox displays.
  const state = entry?.crmState ?? entry?.state
  if (state === 'error') return 'error'
  if (disarmedState(snapshot) !== undefined) return 'disarmed'
  if (state === 'fence' || state === 'recovery') return undefined

  // Without quorum the manager hasn't frozen the guest yet, so also check the mode that the node last reported.
  const hasAnnouncedReboot = snapshot.manager?.lrms[node]?.mode === 'restart'
  if (state === 'freeze' || hasAnnouncedReboot) return 'frozen'
  return requested === 'disabled' ? 'disabled' : undefined
}

/**
 * Returns the HA states to set, in order, to free a guest. `ignored` preserves its HA settings and rules, but a guest
 * in the `error` state must be `disabled` first, because Proxmox accepts nothing else.
 */
const listFreeingStates = (reason: Reason): [string, ...string[]] =>
  reason === 'error' ? ['disabled', 'ignored'] : ['ignored']

/** Builds one message field per reason, listing the commands that free each guest. */
export function describeHeldGuests(heldGuests: readonly HeldGuest[], node: string, language: Language): Field[] {
  const strings = texts[language]
  return reasons.flatMap((reason) => {
    const guests = heldGuests.filter((heldGuest) => heldGuest.reason === reason).map(({ guest }) => guest)
    if (guests.length === 0) return []

    const lines = [interpolate(strings[reason].why, { node })]
    for (const guest of guests.slice(0, maxListedCount)) {
      const commands = listFreeingStates(reason).map((state) => `\`ha set ${guest.vmid} state:${state}\``)
      lines.push(`${guestTitle(guest)}: ${commands.join(' → ')}`)
    }
    if (guests.length > maxListedCount) lines.push(interpolate(strings.more, { count: guests.length - maxListedCount }))
    lines.push(interpolate(strings.rescue, { node }))
    return [{ name: strings[reason].name, value: lines.join('\n') }]
  })
}

/**
 * Throws if there are any held guests, suggesting the first step for the first of them.
 * @throws UserError `rescue-held-by-ha`
 */
export function refuseHeldGuests(heldGuests: readonly HeldGuest[], node: string): void {
  const [first] = heldGuests
  if (!first) return

  const listedTitles = heldGuests.slice(0, maxListedCount).map(({ guest }) => guestTitle(guest))
  if (heldGuests.length > maxListedCount) listedTitles.push('…')
  const [state] = listFreeingStates(first.reason)
  throw new UserError('rescue-held-by-ha', { node, guests: listedTitles.join(', '), guest: first.guest.vmid, state })
}
