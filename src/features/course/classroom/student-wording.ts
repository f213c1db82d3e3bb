/**
 * Rewords Quorum's cards for a student who practises on a simulated cluster.
 *
 * Cards are written for those who run Quorum, and send them to quorum.yaml, to the command `doctor` or to a shell. A
 * student has none of these, so such advice is replaced here. It is found by the code of an error, the key of a card, or
 * the name of a command, file or setting in a sentence: none of them changes when a text is reworded or translated.
 */

import { swapCardName } from '../../../cluster/ceph/replace/replacement.ts'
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

/** The errors that have a different cause on a practice cluster. Where `says` is missing, the usual sentence stays. */
const wordingByCode: Readonly<Record<string, ErrorWording>> = {
  'proxmox-unreachable': { says: 'noAnswer', hint: 'restore' },
  'proxmox-refused': { hint: 'fromProxmox' },
  unauthorized: lostAccess,
  forbidden: lostAccess,
  'forbidden-unsaid': lostAccess,
  certificate: lostAccess,
  'certificate-untrusted': lostAccess,
  'certificate-name': lostAccess,
  'certificate-expired': lostAccess,
  'audit-gone': { hint: 'askTeacher' },
  'redis-gone': { hint: 'askTeacher' },
  'forged-job': { hint: 'askTeacher' },
  internal: { hint: 'askTeacher' },
}

/** Advice for a cluster that Quorum cannot reach or read. In a practice cluster the cause is a node that was cut. */
const connectionAdvice = /`(?:\/pve )?doctor`|(?:^|: )doctor$|\bendpoints:|`power:`/m
const setupAdvice = /quorum\.yaml|\bquorum (?:worker --root|secret set|setup|doctor)\b/

/** Splitting at this leaves the sentences at the even indexes. */
const betweenSentences = /((?<=\.) +(?=[\p{Lu}¿`])|\n+)/u

export function wordForStudent(message: Message, language: Language, cardKey?: string): Message {
  const strings = texts[language]

  // A cell that is only `doctor` or `quorum.yaml` is a name in a list, not advice.
  const reword = (text: string): string => (text.includes(' ') ? replaceAdvice(text, strings) : text)

  const worded = { ...message, ...rewriteParts(message, reword) }
  if (message.abridged) worded.abridged = rewriteParts(message.abridged, reword)
  if (message.actions) worded.actions = message.actions.filter(({ line }) => line !== 'doctor')

  const asksForDisk = cardKey?.endsWith(`.${swapCardName}`) && message.state === 'waiting'
  if (asksForDisk && worded.text)
    worded.text = strings.insertDisk + worded.text.split(betweenSentences).slice(1).join('')
  if (!message.error) return worded

  worded.error = rewordError(message.error, strings)
  if (worded.error.hint !== message.error.hint) worded.actions = withFirstStep(worded.actions ?? [], worded.error)
  return worded
}

function rewordError(error: MessageError, texts: Texts): MessageError {
  const wording = wordingByCode[error.code]
  // `unknown-host` names the file only as the source of its list of hosts. The list stays; the file and its preposition go.
  const ownSays = error.code === 'unknown-host' ? error.says.replace(/ \S+ quorum\.yaml/, '') : error.says
  const says = wording?.says ? texts[wording.says] : replaceAdvice(ownSays, texts)
  const hint = wording ? texts[wording.hint] : replaceAdvice(error.hint, texts)
  if (hint === error.hint) return { ...error, says }

  const keptCommands = (error.commands ?? []).filter((line) => hint.includes(line))
  const offeredCommands = hint.match(/(?<=`)(?:learn \w+|status)(?=`)/g) ?? []
  return { ...error, says, hint, commands: [...new Set([...offeredCommands, ...keptCommands])] }
}

/** Only the first step gets a button, so that `learn reset` is not pressed in place of `learn restore`. */
function withFirstStep(actions: Action[], { commands: [line] = [] }: MessageError): Action[] {
  const isOffered = actions.some((action) => action.line === line)
  return line === undefined || isOffered ? actions : [commandButton(line, line), ...actions]
}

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
