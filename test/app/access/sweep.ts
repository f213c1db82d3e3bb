/** The ways in which the access sweep sends many requests at once, and chooses among more than it has time for. */
import { isWholeRun, sample } from '../../sample.ts'
import type { ChatButton, ChatUsers } from './chat-users.ts'
import type { Team } from './history.ts'
import { type PersonName, personNames } from './people.ts'
import type { Probe } from './probes.ts'
import type { Site } from './site.ts'

/** The admin sees everything, and the classmate is only there to have a secret from the student. */
export const sweptPeople = personNames.filter((person) => person !== 'admin' && person !== 'classmate')
export const webChannels = ['ops', 'annex', 'general']

/** The web chat is read after this many lines, because a channel only keeps its last messages. */
const batchSize = 250
/** One in this many lines is typed in Slack, and as many in Discord. */
const chatShare = 7

/** Returns about one in `oneIn` of the items, and a different share for each `salt`. A whole run takes them all. */
export function sampleOf<Item>(items: readonly Item[], oneIn: number, salt: string): Item[] {
  // Job and incident IDs differ from run to run, and must not decide what is chosen.
  const describe = (item: Item): string => JSON.stringify(item).replace(/\b[ij]-\w+/g, '')
  const chosen = new Set(sample(items.map(describe), { oneIn, salt }))
  return items.filter((item) => chosen.has(describe(item)))
}

/** Returns one button of each kind, going by the first word of its label. */
export const pickOnePerLabel = <Button extends { label: string }>(buttons: readonly Button[]): Button[] => [
  ...new Map(buttons.toReversed().map((button) => [button.label.split(' ')[0], button])).values(),
]

export class Sweep {
  readonly #site: Site
  readonly #team: Team
  readonly #buttons: { person: PersonName; chat: ChatUsers; buttons: ChatButton[] }[] = []

  constructor(site: Site, team: Team) {
    this.#site = site
    this.#team = team
  }

  /** Opens everybody's event streams. Returns a function that closes them and judges what they have brought. */
  async listenAsEverybody(): Promise<() => void> {
    const users = sweptPeople.map((person) => this.#team.web[person])
    const closers = await Promise.all(users.flatMap((user) => webChannels.map((channel) => user.listen(channel))))
    return () => {
      for (const close of closers) close()
    }
  }

  /** Lets everybody read what is new in the web chat, so that a reply is also judged for those who didn't ask. */
  async readAsEverybody(channels: readonly string[] = webChannels): Promise<void> {
    await this.#site.untilAnswered()
    await Promise.all(Object.values(this.#team.web).map((user) => user.readAll(channels)))
  }

  async typeInWebChat({ person, channel, lines }: Probe): Promise<void> {
    for (let start = 0; start < lines.length; start += batchSize) {
      for (const line of lines.slice(start, start + batchSize)) await this.#team.web[person].type(channel, line)
      await this.readAsEverybody([channel])
    }
  }

  async typeInChat(chat: ChatUsers, { person, channel, lines }: Probe): Promise<void> {
    this.#buttons.push({ person, chat, buttons: await chat.type(person, channel, lines) })
  }

  /**
   * Types each line on one platform, or on all three in a whole run. The platforms take turns, so that a command that
   * seven people type is typed on each.
   */
  async typeAnywhere(probes: readonly Probe[]): Promise<void> {
    const { chats } = this.#team
    for (const [probeIndex, probe] of probes.entries()) {
      const pickLines = (isTurn: (turn: number) => boolean): Probe => ({
        ...probe,
        lines: probe.lines.filter((_, index) => isWholeRun || isTurn((probeIndex + index) % chatShare)),
      })

      await this.typeInWebChat(pickLines((turn) => turn >= chats.length))
      for (const [chatTurn, chat] of chats.entries()) {
        const share = pickLines((turn) => turn === chatTurn)
        await this.typeInChat(chat, share)
      }
    }
  }

  /** Lists the buttons of the replies that a person has had in Slack or Discord. */
  listOwnButtons(person: PersonName, chat: ChatUsers): ChatButton[] {
    const turns = this.#buttons.filter((turn) => turn.person === person && turn.chat === chat)
    return turns.flatMap(({ buttons }) => buttons)
  }
}
