/**
 * Defines what we remember of a user's recent messages in a channel, so that we can understand follow-ups such as
 * "reboot it" or "no, web2". Also defines the `Inventory` of things that a sentence can refer to.
 *
 * A `Turn` holds a command, the user's words and the key of the card that we replied with. It never holds permissions
 * or decisions: names are looked up again with the user's role, and the card tells us whether a question is still open.
 */
import type { Speaker } from './direct-messages.ts'
import type { Language } from './language.ts'

export const conversationLifetimeMs = 15 * 60_000

/** A command with its values as the user phrased them, such as `cores:+2`. A follow-up message can amend these. */
export interface Request {
  path: string
  values: Readonly<Record<string, string>>
  /** The time for which the command is scheduled, if any. */
  at?: string | undefined
  /** Words that we couldn't assign to any argument, and have asked the user about. */
  unplaced?: readonly string[] | undefined
}

/** One typed message or one click. */
export interface Turn {
  /** The key of the card that we replied with. */
  card: string
  atMs: number
  /** The thread in which the message was typed. For a click, this is the thread of our reply. */
  thread?: string | undefined
  isClick?: true
  /** The message with its references to earlier turns filled in, such as "reboot web1" for "reboot it". */
  sentence?: string | undefined
  /** The exact command line that we understood the message as. */
  line?: string | undefined
  request?: Request | undefined
  cluster?: string | undefined
  language?: Language | undefined
  /** The names that we suggested when asking the user for one. The answer replaces `blank` in `sentence`. */
  choices?: readonly string[] | undefined
  /** Set if this turn neither answers nor replaces the previous question, so a later "yes" can still answer that. */
  isAside?: boolean | undefined
}

/** The placeholder in a stored sentence for the name that we have asked the user for. */
export const blank = '{?}'

/** The store of conversations, which all bot processes share. */
export interface Conversations {
  /** Appends a turn. Only the newest turns are kept, and only for a limited time. */
  add(speaker: Speaker, turn: Turn): Promise<void>
  /** Returns the turns, oldest first. A turn can appear more than once, because we add it again as we learn more. */
  list(speaker: Speaker): Promise<Turn[]>
  /**
   * Claims the right to answer the offer on `card`. If several events try at the same time, exactly one gets `true`,
   * and that event also gets `true` if it is retried.
   */
  claim(card: string, event: string): Promise<boolean>
  /** Releases the claim after an answer has failed, so that the offer can be answered again. */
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
  /** The guest's HA state, if HA manages it. */
  haState?: string | undefined
}

/** An HA group. */
export interface NamedGroup {
  name: string
  nodes: readonly { node: string; priority: number }[]
  /** The group's guests, such as `vm:100`. */
  sids: readonly string[]
}

/** The items in a cluster that a user can mention in a sentence, limited to those that the user may see. */
export interface Inventory {
  guests: readonly NamedGuest[]
  nodes: readonly { name: string; status?: string }[]
  storages: readonly { storage: string }[]
  groups?: readonly NamedGroup[]
  /** Other values to suggest in forms and autocompletion. A `host` is a machine that hasn't joined the cluster yet. */
  listed?: Partial<Record<'host' | 'iso' | 'pool' | 'tag', readonly string[]>>
  /** The lists that couldn't be read. A word that we don't recognize may still be a name of one of these kinds. */
  unread?: readonly ('group' | 'iso')[]
}
