/**
 * Shared code for `vm screen` and `vm key`: checks that the VM has a screen, and builds the private chat message (card)
 * with the screenshot.
 *
 * Both commands take the screenshot in an action rather than while planning. Planning also runs just to preview what a
 * free-text message would do, which must not take a screenshot. An action runs once, after the audit trail has recorded
 * who asked.
 */

import { describeCondition as describeGuestCondition } from '../../cluster/guests/describe-guest.ts'
import { type GuestFacts, guestTitle, readGuest } from '../../cluster/guests/guest.ts'
import type { CommonPlanContext } from '../../core/command.ts'
import { isDirectMessage } from '../../core/direct-messages.ts'
import { UserError } from '../../core/errors.ts'
import { isWorking, judgeGuest } from '../../core/evidence/guest-condition.ts'
import { createTranslate, defineTexts } from '../../core/language.ts'
import { type Action, commandButton, type Message } from '../../core/message.ts'
import { referenceTo } from '../../engine/messaging/private-pictures.ts'
import { toMessageError } from '../../syntax/error-message.ts'
import { toDataUrl } from '../png/data-url.ts'
import type { ConsoleFailure, ConsoleResult } from './console-visit.ts'
import { screenError, screenErrors } from './errors.ts'
import type { Key } from './keys.ts'
import { requireDisplay } from './screenshot.ts'

type Context = CommonPlanContext<{ guest: string }>

export const screenTexts = defineTexts({
  en: {
    title: 'Screen of {guest}',
    sent: 'Sent {key} to {guest}',
    perhapsSent: 'It is unknown whether {key} reached {guest}',
    lookFirst: 'Quorum does not send a key twice. Look at the screen before you press it again.',
    noPicture: 'There is no picture. {says} → {hint}',
    blank: 'The screen is blank. It may only be asleep: press Wake.',
    paused: 'The VM is paused, so this is its last picture. To let it go on: `vm resume {vmid}`',
    notWorking: 'The VM is not running normally ({status}), so this is its last picture. See `why {vmid}`',
    again: 'Again',
    wake: 'Wake',
    share: 'Share',
    resume: 'Resume',
    why: 'Why?',
    clickConsole: 'Click "Console"',
  },
  es: {
    title: 'Pantalla de {guest}',
    sent: 'Se envió {key} a {guest}',
    perhapsSent: 'No se sabe si {key} llegó a {guest}',
    lookFirst: 'Quorum no envía una tecla dos veces. Mira la pantalla antes de presionarla de nuevo.',
    noPicture: 'No hay imagen. {says} → {hint}',
    blank: 'La pantalla está vacía. Quizá solo esté en reposo: presiona Despertar.',
    paused: 'La VM está en pausa, así que esta es su última imagen. Para que continúe: `vm resume {vmid}`',
    notWorking: 'La VM no funciona con normalidad ({status}), así que esta es su última imagen. Consulta `why {vmid}`',
    again: 'Otra vez',
    wake: 'Despertar',
    share: 'Compartir',
    resume: 'Reanudar',
    why: '¿Por qué?',
    clickConsole: 'Clic en «Console»',
  },
})

/**
 * Looks up the guest that the user named.
 * @throws UserError if it has no screen, or is a template or stopped
 */
export async function readVmWithScreen({ proxmox, args, cluster, signal }: Context): Promise<GuestFacts> {
  const facts = await readGuest(proxmox, args.guest, cluster, signal)
  const { guest, state } = facts

  await requireDisplay(proxmox, guest, signal)
  if (guest.template) throw screenError('screen-template', { vmid: guest.vmid })
  if (state.status === 'stopped') throw screenError('screen-stopped', { vmid: guest.vmid })
  return facts
}

/** Returns the steps to reach the console in the Proxmox web interface, for `--explain`. */
export function listConsoleClicks({ strings, caller }: Context, { guest: { vmid, name, node } }: GuestFacts): string[] {
  const translate = createTranslate({ select: strings.guests.clickSelect })
  return [translate('select', { vmid, name, node }), screenTexts[caller.language].clickConsole]
}

/**
 * Asks a worker to press the key, if any, and take a screenshot, and returns the message that shows the result.
 * @throws UserError only if we are sure that no key was sent
 */
export async function visitAndShow(
  context: Context,
  facts: GuestFacts,
  { id, key }: { id: string; key?: Key },
): Promise<Message> {
  const { strings, services, cluster, caller } = context
  const { node, kind, vmid } = facts.guest
  const translate = createTranslate(screenTexts[caller.language])

  // If no worker responds in time, one may still have pressed the key.
  const unanswered: ConsoleResult = {
    key: key === undefined ? 'not-sent' : 'perhaps-sent',
    picture: { failure: screenError('screen-no-worker') },
  }
  const request = { id, cluster, guest: { node, kind, vmid }, caller: caller.identity, key }
  const result = (await services.screens.visit(request)) ?? unanswered
  const { picture } = result

  const guest = guestTitle(facts.guest)
  const titleKey = ({ 'not-sent': 'title', sent: 'sent', 'perhaps-sent': 'perhapsSent' } as const)[result.key]
  const title = translate(titleKey, { guest, key: key ?? '' })
  const warnings = result.key === 'perhaps-sent' ? [translate('lookFirst')] : []
  const again = commandButton(`vm screen ${vmid}`, translate('again'))

  // If the key may have been sent, report a failed screenshot as a warning, so the user learns about the key.
  if ('failure' in picture) {
    const error = toUserError(picture.failure)
    if (result.key === 'not-sent') throw error

    const { says, hint } = toMessageError(strings, screenErrors[caller.language], error)
    const text = [...warnings, translate('noPicture', { says, hint })].join('\n')
    return { title, state: 'warning', text, actions: [again] }
  }

  const { warning, button } = describeCondition(context, facts)
  if (warning !== undefined) warnings.push(warning)
  const notes = picture.isBlank && warning === undefined ? [translate('blank')] : []

  // Only offer Share in a channel. In a direct message there is nobody to share with.
  const actions = [again, button]
  if (!isDirectMessage({ identity: caller.identity, target: context.channel })) {
    actions.push(commandButton(`vm screen ${vmid} publish:${picture.id}`, translate('share')))
  }

  // Never use the green `ok` state, since only the user can tell from the screenshot whether the guest is healthy.
  const card: Message = {
    title,
    state: warnings.length > 0 ? 'warning' : 'info',
    image: { alt: translate('title', { guest }), url: referenceTo(picture.id) },
    actions,
  }
  const text = [...warnings, ...notes].join('\n')
  if (text !== '') card.text = text
  return card
}

const toUserError = ({ code, values, raw }: ConsoleFailure): UserError => UserError.unchecked(code, values, { raw })

/**
 * Returns the button to offer and, if the VM isn't running normally, a warning. Such a VM keeps showing its last screen
 * and ignores keys, so the usual Wake button (which presses Shift) wouldn't help.
 */
function describeCondition(
  { strings, caller }: Context,
  { guest: { vmid, backup }, state }: GuestFacts,
): { warning?: string; button: Action } {
  const translate = createTranslate(screenTexts[caller.language])
  if (isWorking(state)) return { button: commandButton(`vm key ${vmid} shift`, translate('wake')) }

  if (judgeGuest(state) === 'paused') {
    return { warning: translate('paused', { vmid }), button: commandButton(`vm resume ${vmid}`, translate('resume')) }
  }

  const status = describeGuestCondition({ ...state, backup }, strings)
  return { warning: translate('notWorking', { vmid, status }), button: commandButton(`why ${vmid}`, translate('why')) }
}

/** Stores an earlier screenshot for this user, and returns the image reference for a private message. */
export async function toPrivateImage(
  { services, caller }: Pick<Context, 'services' | 'caller'>,
  { png, alt, takenAtMs }: { png: Buffer; alt: string; takenAtMs: number },
): Promise<NonNullable<Message['image']>> {
  const id = await services.screens.pictures.save({
    url: toDataUrl(png),
    owner: caller.identity,
    subject: alt,
    takenAtMs,
  })
  return { alt, url: referenceTo(id) }
}
