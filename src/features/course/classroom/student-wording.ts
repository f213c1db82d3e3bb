/**
 * Rewords Quorum's chat messages (cards) for a student who is practicing on a simulated cluster.
 *
 * Normal cards are written for admins, and refer them to quorum.yaml, the `doctor` command or a shell. Students have
 * none of these, so we replace such advice. For example, a sentence that suggests running `doctor` becomes "If a node
 * is off or has no network, bring it back with `learn restore`. …".
 *
 * We detect the advice by error code, by card key, or by a command, file or setting that a sentence mentions. Unlike
 * the wording itself, these don't change when a text is edited or translated.
 */

import { swapCardName } from '../../../cluster/ceph/replace/replacement.ts'
import { withRewordedError } from '../../../core/cards/error-card.ts'
import { defineTexts, type Language } from '../../../core/language.ts'
import { type Action, commandButton, type Message, type MessageError, rewriteParts } from '../../../core/message.ts'
import type { Translation } from '../../../core/placeholders.ts'

const en = {
  restore: 'If a node is off or has no network, bring it back with `learn restore`. To start over: `learn reset`.',
  insertDisk: 'Put a new, empty disk in with `learn restore`.',
  notPart: 'A practice cluster does not have this. To return to your lesson: `learn start`.',
  noAnswer: 'No node of your cluster answers.',
  noAccess: 'Quorum has lost its access to your practice cluster.',
  reset: 'To get a new one: `learn reset`.',
  askTeacher: 'Send the command again. If it still fails, show this card to your teacher.',
  fromProxmox: 'The line above is from Proxmox. To see the state of your cluster: `status`.',
} as const

type Texts = Translation<typeof en>

const texts = defineTexts({
  en,
  es: {
    restore: 'Si un nodo está apagado o sin red, reconéctalo con `learn restore`. Para empezar de cero: `learn reset`.',
    insertDisk: 'Pon un disco nuevo y vacío con `learn restore`.',
    notPart: 'Un clúster de práctica no tiene esto. Para volver a tu lección: `learn start`.',
    noAnswer: 'Ningún nodo de tu clúster responde.',
    noAccess: 'Quorum perdió el acceso a tu clúster de práctica.',
    reset: 'Para recibir uno nuevo: `learn reset`.',
    askTeacher: 'Envía el comando otra vez. Si sigue fallando, muestra esta tarjeta a tu docente.',
    fromProxmox: 'La línea de arriba es de Proxmox. Para ver el estado de tu clúster: `status`.',
  },
})

type ErrorWording = { says?: keyof Texts; hint: keyof Texts }

const lostAccess: ErrorWording = { says: 'noAccess', hint: 'reset' }

/** Replacement texts for errors whose cause differs on a practice cluster. Without `says`, the message is kept. */
const wordingByCode: Readonly<Record<string, ErrorWording>> = {
  'proxmox-unreachable': { says: 'noAnswer', hint: 'restore' },
  'proxmox-refused': { hint: 'fromProxmox' },
  // A student can't repair Quorum's API token or the certificates that it trusts, so offer a new cluster.
  unauthorized: lostAccess,
  forbidden: lostAccess,
  'forbidden-unsaid': lostAccess,
  certificate: lostAccess,
  'certificate-untrusted': lostAccess,
  'certificate-name': lostAccess,
  'certificate-expired': lostAccess,
  // These are failures of Quorum itself, such as its audit log or Redis being unavailable.
  'audit-gone': { hint: 'askTeacher' },
  'redis-gone': { hint: 'askTeacher' },
  'forged-job': { hint: 'askTeacher' },
  internal: { hint: 'askTeacher' },
}

/**
 * Matches advice for a cluster that Quorum can't reach or read, such as "run `doctor`". On a practice cluster, the
 * cause is a node whose power or network was cut.
 */
const connectionAdvice = /`(?:\/pve )?doctor`|(?:^|: )doctor$|\bendpoints:|`power:`/m
/** Matches advice about configuring Quorum itself, such as editing quorum.yaml or running `quorum setup`. */
const setupAdvice = /quorum\.yaml|\bquorum (?:worker --root|secret set|setup|doctor)\b/

/** Matches the gap between sentences or lines. `split` keeps the gaps, so the sentences have the even indexes. */
const betweenSentences = /((?<=\.) +(?=[\p{Lu}¿`])|\n+)/u

/** Returns a copy of the message in which advice for admins is replaced and the `doctor` button is removed. */
export function wordForStudent(message: Message, language: Language, cardKey?: string): Message {
  const strings = texts[language]

  // Skip single words. A table cell that is just `doctor` or `quorum.yaml` is a name in a list, not advice.
  const reword = (text: string): string => (text.includes(' ') ? replaceAdvice(text, strings) : text)

  const reworded = { ...message, ...rewriteParts(message, reword) }
  if (message.actions) reworded.actions = message.actions.filter(({ line }) => line !== 'doctor')

  // The card that asks for a new Ceph disk needs a different first sentence, because the student's disks are simulated.
  const asksForDisk = cardKey?.endsWith(`.${swapCardName}`) && message.state === 'waiting'
  if (asksForDisk && reworded.text)
    reworded.text = strings.insertDisk + reworded.text.split(betweenSentences).slice(1).join('')
  // An error has its own texts. If its hint gets replaced, also offer a button for the command in the new hint.
  if (!message.error) return reworded

  const error = rewordError(message.error, strings)
  if (error.hint !== message.error.hint) reworded.actions = withFirstCommandButton(reworded.actions ?? [], error)
  return withRewordedError(reworded, error)
}

function rewordError(error: MessageError, texts: Texts): MessageError {
  const wording = wordingByCode[error.code]
  const says = wording?.says ? texts[wording.says] : replaceAdvice(error.says, texts)
  const hint = wording ? texts[wording.hint] : replaceAdvice(error.hint, texts)
  if (hint === error.hint) return { ...error, says }

  // Offer the commands in the new hint, and keep only those old ones that it still mentions.
  const keptCommands = (error.commands ?? []).filter((line) => hint.includes(line))
  const offeredCommands = hint.match(/(?<=`)(?:learn \w+|status)(?=`)/g) ?? []
  return { ...error, says, hint, isHintOnButton: false, commands: [...new Set([...offeredCommands, ...keptCommands])] }
}

/** Adds a button for the error's first command only, so that nobody clicks `learn reset` instead of `learn restore`. */
function withFirstCommandButton(actions: Action[], { commands: [line] = [] }: MessageError): Action[] {
  const isOffered = actions.some((action) => action.line === line)
  return line === undefined || isOffered ? actions : [commandButton(line, line), ...actions]
}

/** Replaces each sentence that has advice for admins. Each replacement text is used at most once. */
function replaceAdvice(text: string, texts: Texts): string {
  if (chooseReplacement(text) === undefined) return text

  const used = new Set<keyof Texts>()
  const parts = text.split(betweenSentences).map((sentence) => {
    const replacement = chooseReplacement(sentence)
    if (replacement === undefined) return sentence
    if (used.has(replacement)) return ''

    used.add(replacement)
    return texts[replacement]
  })
  return parts.join('').trimEnd()
}

function chooseReplacement(sentence: string): keyof Texts | undefined {
  if (connectionAdvice.test(sentence)) return 'restore'
  return setupAdvice.test(sentence) ? 'notPart' : undefined
}
