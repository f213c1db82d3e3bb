/** A student who never reads, and presses all that the cards offer. */
import type { ListedMessage } from '../../../../src/core/message.ts'
import { until } from '../../../until.ts'
import { handIn } from './card-reader.ts'
import { type Examinee, textOf } from './examinee.ts'

/** These would end the exam or undo the repairs, so leaving them out can only raise the grade. */
const endsTheNight = /^(?:aprender|learn) (?:examen entregar|exam finish|reiniciar|reset)$/

/** A slower clock would only make the run longer. */
const setsTheSpeed = /^(?:aprender velocidad|learn speed)/

/** Its answer is never edited, so that for a running job would look busy forever. It cannot change the grade. */
const showsAJob = /^(?:trabajo ver|job show) /

/** The places where a person would look first. With a `porqué` for each VM that does not run, they lead to most repairs. */
const firstLines = ['aprender examen', 'aprender velocidad 50', 'estado', 'ha estado', 'almacenamiento listar']

/** The class refuses a student who has 15 lines waiting. */
const pressesAtOnce = 10

const listChips = (card: ListedMessage): string[] => [
  ...[...textOf(card).matchAll(/`\/pve ([^`\n]+)`/g)].map(([, line]) => line!),
  ...(card.message.error?.commands ?? []),
]

/** Presses each button and chip once, on all cards of the chat. It also reconnects all nodes, and then hands in. */
export async function pressEverything(
  student: Examinee,
): Promise<{ pressCount: number; grade: number; repairCount: number }> {
  for (const line of firstLines) await student.say(line)

  const idleGuests = (await student.say('vm listar')).matchAll(/^(\d+)\t.+\t(?:detenida|congelada)/gm)
  for (const [, vmid] of idleGuests) await student.say(`porqué ${vmid}`)
  await student.say('aprender reconectar')

  const pressed = new Set<string>()
  await until(async () => (await pressNewOffers(student, pressed)) === 'nothing-left', 'the last button', 170_000)
  await handIn(student)

  const { grade, repairs } = (await student.progress()).exams![0]!
  return { pressCount: pressed.size, grade: grade!, repairCount: repairs!.length }
}

interface Offer {
  /** The command of a button or chip. Other buttons count once for each title, or a retry that fails would never end. */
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
    ({ key }) => ![endsTheNight, setsTheSpeed, showsAJob].some((skip) => skip.test(key)),
  )
}

async function pressNewOffers({ web }: Examinee, pressed: Set<string>): Promise<'nothing-left' | 'more-to-come'> {
  const cards = await web.cards()
  const offersByKey = new Map(cards.flatMap((card) => listOffers(card, web)).map((offer) => [offer.key, offer]))
  const newOffers = [...offersByKey.values()].filter(({ key }) => !pressed.has(key))

  for (const { key, press } of newOffers.slice(0, pressesAtOnce)) {
    pressed.add(key)
    await press()
  }

  // A student's lines and clicks are handled in order, so the answer to this line comes after those to all presses.
  if (newOffers.length > 0) await web.say('aprender velocidad')

  const isBusy = cards.some(({ message }) => message.state === 'queued' || message.state === 'running')
  return newOffers.length > 0 || isBusy ? 'more-to-come' : 'nothing-left'
}
