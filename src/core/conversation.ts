/**
 * What is remembered of a person's last lines in a channel, so that "reboot it" or "no, web2" can be understood.
 *
 * A turn holds a command, its words and the key of the card that answered them. It holds no rights and no decision:
 * names are looked up again with the person's role, and whether a question is still open is read from its card.
 */
import type { Speaker } from './direct-messages.ts'
import type { Language } from './language.ts'

export const conversationLifetimeMs = 15 * 60_000

/** A command with its values as the person said them, such as `cores:+2`. A follow-up changes these. */
export interface Request {
  path: string
  values: Readonly<Record<string, string>>
  /** The time for which it is ordered. */
  at?: string | undefined
  /** The words that no argument has taken, and that Quorum has asked about. */
  unplaced?: readonly string[] | undefined
}

/** One typed line or one click. */
export interface Turn {
  /** The key of the card that answers it. */
  card: string
  atMs: number
  /** The thread in which it was typed. For a click: the thread of its answer. */
  thread?: string | undefined
  isClick?: true
  /** The line with everything filled in that it left to the conversation: "reboot web1" for "reboot it". */
  sentence?: string | undefined
  /** The exact command that it was understood as. */
  line?: string | undefined
  request?: Request | undefined
  cluster?: string | undefined
  language?: Language | undefined
  /** Quorum has asked for a name, which belongs at `blank` in the sentence. These were suggested. */
  choices?: readonly string[] | undefined
  /** It neither answers nor replaces the question before it, which a "yes" can therefore still answer. */
  isAside?: boolean | undefined
}

/** Stands in a remembered sentence for the name that Quorum has asked for. */
export const blank = '{?}'

/** Shared by all bot processes. */
export interface Conversations {
  /** Only the newest entries are kept, and for a limited time. */
  add(speaker: Speaker, turn: Turn): Promise<void>
  /** Oldest first. A turn is added again when more is known of it. */
  list(speaker: Speaker): Promise<Turn[]>
  /** Of several events that answer one offer at once, exactly one gets true, and gets it again when it is repeated. */
  claim(card: string, event: string): Promise<boolean>
  /** Lets the offer be answered again, after an answer that has failed. */
  release(card: string): Promise<void>
}

export interface NamedGuest {
  vmid: number
  name: string
  kind: 'qemu' | 'lxc'
  node: string
  template: boolean
  maxMemory: number
  cpus: number
  status?: string
  /** Set if HA manages it. */
  haState?: string | undefined
}

/** An HA group. */
export interface NamedGroup {
  name: string
  nodes: readonly { node: string; priority: number }[]
  /** Its guests, such as `vm:100`. */
  sids: readonly string[]
}

/** The things of a cluster that a person can name in a sentence, as far as they may see them. */
export interface Inventory {
  guests: readonly NamedGuest[]
  nodes: readonly { name: string; status?: string }[]
  storages: readonly { storage: string }[]
  groups?: readonly NamedGroup[]
  /** The other values that forms and completion offer. A `host` has yet to join. */
  listed?: Partial<Record<'host' | 'iso' | 'pool' | 'tag', readonly string[]>>
  /** These lists could not be read, so a word that is not in them may still be such a name. */
  unread?: readonly ('group' | 'iso')[]
}
