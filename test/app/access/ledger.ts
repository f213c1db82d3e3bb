/** Records which planted names reach which person, and reports those that people.ts forbids. */
import { maySee, type PersonName, type Platform, type Roles } from './people.ts'
import type { Plant, Plants } from './plants.ts'

export interface Place {
  person: PersonName
  platform: Platform
  channel: string
}

export interface Request {
  /** The command or route. A person's leaks with the same topic are reported as one. */
  topic: string
  /** What exactly was typed, pressed or fetched. */
  text: string
}

interface Leak {
  example: string
  platforms: Set<Platform>
  names: Set<string>
}

const contextLength = 110

export class Ledger {
  readonly #plants: Plants
  readonly #roles: Roles
  readonly #typed = new Set<string>()
  readonly #seen = new Set<string>()
  readonly #leaks = new Map<string, Leak>()

  constructor(plants: Plants, roles: Roles) {
    this.#plants = plants
    this.#roles = roles
  }

  /** Notes what a person has typed, because Quorum may repeat it to them in the same channel. */
  noteTyped({ person, channel }: Place, text: string): void {
    for (const { name } of this.#plants.findIn(text)) this.#typed.add(`${person} ${channel} ${name}`)
  }

  /** Forgets what a person has typed, once they may no longer read their earlier messages. */
  forgetTyped(person: PersonName): void {
    for (const entry of this.#typed) if (entry.startsWith(`${person} `)) this.#typed.delete(entry)
  }

  /** Judges every string and number in `content`, which reached the person because of `request`. */
  noteReceived(place: Place, request: Request, content: unknown): void {
    const { person, platform, channel } = place
    for (const text of listTexts(content)) {
      for (const plant of this.#plants.findIn(text)) {
        if (!request.text.includes(plant.name)) this.#seen.add(`${person} ${platform} ${plant.name}`)

        const isRepeated = this.#typed.has(`${person} ${channel} ${plant.name}`)
        if (!isRepeated && !maySee(this.#roles, person, channel, plant)) this.#addLeak(place, request, plant, text)
      }
    }
  }

  #addLeak({ person, platform, channel }: Place, request: Request, plant: Plant, text: string): void {
    const start = text.toLowerCase().indexOf(plant.name)
    const sentence = text.slice(Math.max(0, start - contextLength), start + contextLength).replace(/\s+/g, ' ')
    const example = `#${channel}, ${request.text} → ${plant.name} (${plant.what}): "${sentence}"`

    const key = `${person} | ${request.topic}`
    const leak = this.#leaks.get(key) ?? { example, platforms: new Set(), names: new Set() }
    leak.platforms.add(platform)
    leak.names.add(plant.name)
    this.#leaks.set(key, leak)
  }

  /** Returns whether the person has received the name on this platform without typing it in the same request. */
  hasSeen(person: PersonName, platform: Platform, { name }: Plant): boolean {
    return this.#seen.has(`${person} ${platform} ${name}`)
  }

  /** Returns one line for each person and topic that has leaked since the last call. */
  takeLeaks(): string[] {
    const lines = [...this.#leaks].map(
      ([key, { platforms, names, example }]) => `${key} | ${[...platforms]} | ${names.size} names | ${example}`,
    )
    this.#leaks.clear()
    return lines.sort()
  }
}

/** Lists the strings and numbers in a JSON value, with the contents of attached files and embedded pictures decoded. */
function listTexts(content: unknown): string[] {
  if (typeof content === 'number') return [String(content)]
  if (typeof content === 'string') return [decodeDataUrl(content)]
  if (typeof content !== 'object' || content === null) return []

  return Object.entries(content).flatMap(([key, value]) =>
    key === 'base64' ? [Buffer.from(value, 'base64').toString()] : listTexts(value),
  )
}

function decodeDataUrl(text: string): string {
  const [, base64] = /^data:[^,]*;base64,(.*)$/s.exec(text) ?? []
  return base64 === undefined ? text : Buffer.from(base64, 'base64').toString()
}
