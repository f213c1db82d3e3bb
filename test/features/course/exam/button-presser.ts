/** A student who never reads, and presses all that the cards offer. */
import type { ListedMessage } from '../../../../src/core/message.ts'
import { until } from '../../../until.ts'
import { handIn } from './card-reader.ts'
import { type Examinee, textOf } from './examinee.ts'

/** These would end the exam or undo the repairs, so leaving them out can only raise the grade. */
const endsTheNight = /^(?:aprender|learn) (?:examen entregar|exam finish|reiniciar|reset)$/

/** A slower clock would only make the run longer. */
const setsTheSpeed = /^(?:aprender velocidad|learn speed)/

/** The places where a person would look first. With a `porqué` for each VM, their cards offer most repairs. */
const firstLines = ['aprender velocidad 50', 'estado', 'vm listar', 'ha estado', 'almacenamiento listar', 'ceph estado']

const listChips = (card: ListedMessage): string[] => [
  ...[...textOf(card).matchAll(/`\/pve ([^`\n]+)`/g)].map(([, line]) => line!),
  ...(card.message.error?.commands ?? []),
]

/** Presses each button and chip once, on all cards of the chat. It also reconnects all nodes, and then hands in. */
export async function pressEverything(
  student: Examinee,
): Promise<{ pressCount: number; grade: number; repairCount: number }> {
  const vmids = (await student.say('aprender examen')).match(/(?<=\()\d+(?=\))/g)!
  for (const line of [...firstLines, ...vmids.map((vmid) => `porqué ${vmid}`)]) await student.say(line)
  await student.say('aprender reconectar')

  const pressed = new Set<string>()
  await until(async () => (await pressNewOffers(student, pressed)) === 'nothing-left', 'the last button', 170_000)
  await handIn(student)

  const { grade, repairs } = (await student.progress()).exams![0]!
  return { pressCount: pressed.size, grade: grade!, repairCount: repairs!.length }
}

async function pressNewOffers({ web }: Examinee, pressed: Set<string>): Promise<'nothing-left' | 'more-to-come'> {
  const cards = await web.cards()
  const countBefore = pressed.size

  const isNew = (offer: string): boolean => {
    if (pressed.has(offer) || endsTheNight.test(offer) || setsTheSpeed.test(offer)) return false
    pressed.add(offer)
    return true
  }

  for (const card of cards) {
    for (const { id, line, plan } of card.message.actions ?? []) {
      if (id === 'cancel' || !isNew(line ?? `${id} ${card.id}`)) continue

      await web.post('actions', { messageId: card.id, actionId: id, plan })
      await waitForAnswers(web)
    }
    for (const line of listChips(card).filter(isNew)) {
      const id = await web.type(line)
      await web.card((answer) => answer.id === id)
    }
  }

  const isBusy = cards.some(({ message }) => message.state === 'queued' || message.state === 'running')
  return pressed.size > countBefore || isBusy ? 'more-to-come' : 'nothing-left'
}

/** A student's lines and clicks are handled in order, so the answer to this line comes after those to all clicks. */
const waitForAnswers = (web: Examinee['web']): Promise<unknown> => web.say('aprender velocidad')
