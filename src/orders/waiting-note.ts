/**
 * Shows a "waiting for Proxmox" note if any Proxmox request is slow while we handle a message or click.
 *
 * The note is shown where the reply will appear. It never quotes the user's message, because free text could contain
 * anything, even a password. If the user clicked on a question, the note is added to that card as a field, and the card
 * keeps its state and buttons.
 */

import { type Card, CardStage } from '../core/cards/outbox.ts'
import type { Language } from '../core/language.ts'
import type { Field, Message } from '../core/message.ts'
import type { Identity } from '../core/roles.ts'
import { putReply } from './audience.ts'
import type { DispatchServices } from './events.ts'

/** The delay before the note can appear. It is longer than that of `withProgress`, whose card is more informative. */
const noteAfterMs = 1400
const checkIntervalMs = 100

/** The card on which to show the note. */
export interface NotePlace extends Pick<Card, 'key' | 'target'> {
  asker: Identity
  thread?: string | undefined
  language: Language
  /** Set if the card is a pending question that the user has just clicked on. */
  isQuestion?: boolean
}

/** Returns whether any cluster has a request that has been open for longer than a fast response takes. */
const isWaitingForProxmox = ({ clusters }: DispatchServices): boolean =>
  clusters.names.some((name) => clusters.withoutNames(name).pace.isAwaited)

/**
 * Starts a timer that shows the note if we are still waiting for Proxmox. Returns a function to call after replying,
 * which stops the timer and clears the note if the reply hasn't replaced it.
 */
export function startWaitingNote(findPlace: () => Promise<NotePlace>, services: DispatchServices): () => Promise<void> {
  const report = (error: unknown): void => void services.report(error, { title: 'waiting note' })
  let shownNote: Promise<NotePlace> | undefined

  async function check(): Promise<void> {
    if (!isWaitingForProxmox(services)) return checkAfter(checkIntervalMs)
    shownNote = findPlace().then((place) => showNote(place, services).then(() => place))
    await shownNote
  }

  let timer: NodeJS.Timeout | undefined
  function checkAfter(delayMs: number): void {
    timer = setTimeout(() => void check().catch(report), delayMs)
  }
  checkAfter(noteAfterMs)

  return async () => {
    clearTimeout(timer)
    await shownNote?.then((place) => removeNote(place, services)).catch(report)
  }
}

async function showNote({ isQuestion, asker, thread, ...place }: NotePlace, services: DispatchServices): Promise<void> {
  const { outbox, strings } = services
  const { common } = strings[place.language]
  const card = await outbox.find(place.key)

  if (!card) {
    const inThread = thread === undefined ? {} : { thread }
    const message: Message = { title: common.waitingForProxmox, state: 'running' }
    await putReply({ ...place, ...inThread, audience: { asker }, message, stage: CardStage.interim }, asker, services)
  } else if (card.stage === CardStage.interim) {
    // Add the note to a progress card that has no text. Commands without a cluster, such as `doctor`, show such cards.
    await outbox.put({ ...card, message: { text: common.waitingForProxmox, ...card.message } })
  } else if (isQuestion) {
    const note: Field = { name: common.received, value: common.waitingForProxmox }
    const others = (card.message.fields ?? []).filter(({ value }) => value !== note.value)
    await outbox.put({ ...card, message: { ...card.message, fields: [note, ...others] } })
  }
}

/** Clears the note. A card that consists of the note gets a new title, and a question loses the note's field. */
async function removeNote({ key, language }: NotePlace, { outbox, strings }: DispatchServices): Promise<void> {
  const { waitingForProxmox, waitEnded } = strings[language].common
  const card = await outbox.find(key)
  if (!card) return

  const { message } = card
  const [firstField, ...otherFields] = message.fields ?? []
  if (message.title === waitingForProxmox) {
    await outbox.put({ ...card, message: { ...message, title: waitEnded, state: 'info' } })
  } else if (firstField?.value === waitingForProxmox) {
    await outbox.put({ ...card, message: { ...message, fields: otherFields } })
  }
}
