/**
 * Simulates a student who takes the course's exam without reading anything. The student presses the buttons and runs
 * the suggested commands ("chips") of every chat message, and then hands in. buttons.proof.test.ts uses this to check
 * that such a student fails.
 *
 * The student types in Spanish: for example, `aprender examen` is `learn exam`.
 */
import type { ListedMessage } from '../../../../src/core/message.ts'
import { until } from '../../../until.ts'
import { handIn } from './card-reader.ts'
import { type Examinee, textOf } from './examinee.ts'

/** Commands that would end the exam or undo the repairs. We skip them, which can only raise the grade. */
const examEndingCommands = /^(?:aprender|learn) (?:examen entregar|exam finish|reiniciar|reset)$/

/** Commands that set the simulation speed. We skip them, because a slower clock would only make the test longer. */
const speedCommands = /^(?:aprender velocidad|learn speed)/

/**
 * Commands that show a job. Their reply is never updated, so the reply for a running job would look busy forever.
 * Skipping them can't change the grade.
 */
const showJobCommands = /^(?:trabajo ver|job show) /

/**
 * The commands that a user would try first. Together with `porqué` ("why") for each VM that isn't running, their
 * replies offer most of the repairs.
 */
const openingCommands = ['aprender examen', 'aprender velocidad 50', 'estado', 'ha estado', 'almacenamiento listar']

/** The number of presses per batch. The classroom rejects input from a student who has 15 messages waiting. */
const pressesPerBatch = 10

/** Returns the commands that a message suggests, either as `/pve …` in its text or along with its error. */
const listChips = (card: ListedMessage): string[] => [
  ...[...textOf(card).matchAll(/`\/pve ([^`\n]+)`/g)].map(([, line]) => line!),
  ...(card.message.error?.commands ?? []),
]

/** Reconnects all nodes, presses each button and chip in the chat once, and then hands in the exam. */
export async function pressEverything(
  student: Examinee,
): Promise<{ pressCount: number; grade: number; repairCount: number }> {
  for (const line of openingCommands) await student.say(line)

  // Find the rows of the VM table whose state is "stopped" or "frozen", and capture their names.
  const idleGuests = (await student.say('vm listar')).matchAll(/^(\S+)\t(?:detenida|congelada)/gm)
  for (const [, name] of idleGuests) await student.say(`porqué ${name}`)
  await student.say('aprender reconectar')

  const pressed = new Set<string>()
  await until(async () => (await pressNewOffers(student, pressed)) === 'nothing-left', 'the last button', 170_000)
  await handIn(student)

  const { grade, repairs } = (await student.progress()).exams![0]!
  return { pressCount: pressed.size, grade: grade!, repairCount: repairs!.length }
}

/** A button or chip that the student can press. */
interface Offer {
  /**
   * Identifies the offer, so that we press it only once. It is the command, if there is one. Other buttons are
   * identified by their ID and the message's title, or we would press a failing "Retry" forever.
   */
  key: string
  press(): Promise<unknown>
}

function listOffers(card: ListedMessage, web: Examinee['web']): Offer[] {
  const { title, actions = [] } = card.message
  const buttons = actions
    .filter(({ id }) => id !== 'cancel')
    .map(({ id, line, plan }) => ({
      key: line ?? `${id} ${title}`,
      press: () => web.post('actions', { messageId: card.id, actionId: id, plan }),
    }))
  const chips = listChips(card).map((line) => ({ key: line, press: () => web.type(line) }))

  return [...buttons, ...chips].filter(
    ({ key }) => ![examEndingCommands, speedCommands, showJobCommands].some((skip) => skip.test(key)),
  )
}

/** Presses the next batch of new offers. Returns `nothing-left` if there were none and no job is queued or running. */
async function pressNewOffers({ web }: Examinee, pressed: Set<string>): Promise<'nothing-left' | 'more-to-come'> {
  const cards = await web.cards()
  const offersByKey = new Map(cards.flatMap((card) => listOffers(card, web)).map((offer) => [offer.key, offer]))
  const newOffers = [...offersByKey.values()].filter(({ key }) => !pressed.has(key))

  for (const { key, press } of newOffers.slice(0, pressesPerBatch)) {
    pressed.add(key)
    await press()
  }

  // Wait for the presses to be handled. A student's messages and clicks are processed in order, so the reply to this
  // harmless command arrives after all the others.
  if (newOffers.length > 0) await web.say('aprender velocidad')

  const isBusy = cards.some(({ message }) => message.state === 'queued' || message.state === 'running')
  return newOffers.length > 0 || isBusy ? 'more-to-come' : 'nothing-left'
}
