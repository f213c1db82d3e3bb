/**
 * Tells the person that Quorum is waiting for Proxmox, whichever read of a line or a click is slow.
 *
 * The note stands where the answer will appear. It never quotes the line, because a sentence may be anything, such as a
 * password. A question that was answered gets the note as a field, and keeps its state and its buttons.
 */
import { type Card, CardStage } from '../core/cards/outbox.ts'
import type { Language } from '../core/language.ts'
import { type Field, type Message, rewriteFields } from '../core/message.ts'
import type { DispatchServices } from './events.ts'

/** Later than `withProgress`, whose card says more. */
const noteAfterMs = 1400
const checkIntervalMs = 100

export interface NotePlace extends Pick<Card, 'key' | 'target'> {
  thread?: string | undefined
  language: Language
  isQuestion?: boolean
}

const isWaitingForProxmox = ({ clusters }: DispatchServices): boolean =>
  clusters.names.some((name) => clusters.get(name).pace.isAwaited)

/** Returns the function to call after the answer. It takes back a note that no answer has replaced. */
export function startWaitingNote(findPlace: () => Promise<NotePlace>, services: DispatchServices): () => Promise<void> {
  const report = (error: unknown): void => void services.report(error, { title: 'waiting note' })
  let shown: Promise<NotePlace> | undefined

  async function check(): Promise<void> {
    if (!isWaitingForProxmox(services)) return checkAfter(checkIntervalMs)
    shown = findPlace().then((place) => showNote(place, services).then(() => place))
    await shown
  }

  let timer: NodeJS.Timeout | undefined
  function checkAfter(delayMs: number): void {
    timer = setTimeout(() => void check().catch(report), delayMs)
  }
  checkAfter(noteAfterMs)

  return async () => {
    clearTimeout(timer)
    await shown?.then((place) => removeNote(place, services)).catch(report)
  }
}

async function showNote(
  { isQuestion, thread, ...place }: NotePlace,
  { outbox, strings }: DispatchServices,
): Promise<void> {
  const { common } = strings[place.language]
  const card = await outbox.find(place.key)

  if (!card) {
    const inThread = thread === undefined ? {} : { thread }
    const message: Message = { title: common.waitingForProxmox, state: 'running', ...inThread }
    await outbox.put({ ...place, ...inThread, message, order: CardStage.interim })
  } else if (card.order === CardStage.interim) {
    // A command without a cluster of its own, such as `doctor`, has not said yet what it waits for.
    await outbox.put({ ...card, message: { text: common.waitingForProxmox, ...card.message } })
  } else if (isQuestion) {
    const note: Field = { name: common.received, value: common.waitingForProxmox }
    const addNote = (fields: Field[]): Field[] => [note, ...fields.filter(({ value }) => value !== note.value)]
    await outbox.put({ ...card, message: rewriteFields(card.message, addNote) })
  }
}

async function removeNote({ key, language }: NotePlace, { outbox, strings }: DispatchServices): Promise<void> {
  const { waitingForProxmox, waitEnded } = strings[language].common
  const card = await outbox.find(key)
  if (!card) return

  const { message } = card
  const [first] = message.fields ?? []
  if (message.title === waitingForProxmox) {
    await outbox.put({ ...card, message: { ...message, title: waitEnded, state: 'info' } })
  } else if (first?.value === waitingForProxmox) {
    await outbox.put({
      ...card,
      message: rewriteFields(message, (fields) => fields.filter(({ value }) => value !== waitingForProxmox)),
    })
  }
}
