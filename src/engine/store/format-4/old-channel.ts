/**
 * Works out who may read the messages of a web chat channel in format 4, which didn't record that.
 *
 * We go by what is still stored: the typed line that a card answers, and the card's order, job or incident. If none of
 * them tells us what a message is about, only roles that aren't limited to clusters or pools read it.
 */
import { audienceOf, needsMoreThanViewer } from '../../../core/cards/audience.ts'
import { firstCardOfBlock, isOrderCardKey, orderCardKey, originalCard } from '../../../core/cards/card-keys.ts'
import type { Card } from '../../../core/cards/outbox.ts'
import type { PendingOrder } from '../../../core/cards/pending-order.ts'
import type { Command } from '../../../core/command.ts'
import type { Audience, Message, MessageEntry } from '../../../core/message.ts'
import { jobIdOf, type Order } from '../../../core/order.ts'
import { type Identity, roleToRequest } from '../../../core/roles.ts'
import type { StoreContext } from '../migration.ts'

/** What the migration needs to know about the configuration and the commands. */
export interface WebChatContext extends StoreContext {
  webChat: {
    /** Without sign-in, direct messages stay in the channel that has their recipient's name. */
    hasSignIn: boolean
    /** The names of `general` and the configured channels. */
    configuredChannels: readonly string[]
    /** The accounts of the configured people. */
    accounts: readonly Identity[]
    /** Returns the commands that a typed text stands for. */
    commandsIn(text: string): Pick<Command, 'role' | 'alsoNeeds' | 'scope'>[]
    isPrivateLine(text: string): boolean
  }
}

export interface MessageReaders {
  audience: Audience
  onlyTo?: Identity | undefined
  /** Whether the message belongs among the direct messages of the account that has the channel's name. */
  isDirect: boolean
}

/** The states of a card whose order or job will still edit it in the channel. */
const openStates: readonly Message['state'][] = ['waiting', 'queued', 'running']

export class OldChannel {
  readonly #name: string
  readonly #context: WebChatContext
  readonly #entriesById: Map<string, MessageEntry>
  readonly #linesByCard: Map<string, MessageEntry>
  readonly #isConfigured: boolean
  /** Whether the channel only exists because it has the name of an account. */
  readonly #isPersonal: boolean

  /** @param hasMovedMessages whether an interrupted migration has already moved direct messages out of the channel */
  constructor(name: string, entries: readonly MessageEntry[], hasMovedMessages: boolean, context: WebChatContext) {
    const { recordCrypto, webChat } = context
    const lines = entries.filter(({ author }) => author !== 'quorum')
    this.#name = name
    this.#context = context
    this.#entriesById = new Map(entries.map((entry) => [entry.id, entry]))
    this.#linesByCard = new Map(lines.map((line) => [orderCardKey(recordCrypto.name(line.id)), line]))
    this.#isConfigured = webChat.configuredChannels.includes(name)

    const hasDirectMessages = hasMovedMessages || entries.some((entry) => this.#wasSentDirectly(entry, undefined))
    this.#isPersonal = !this.#isConfigured && (hasDirectMessages || webChat.accounts.includes(this.#account))
  }

  get #account(): Identity {
    return `web:${this.#name}`
  }

  /** @param card the card that the message shows, if it is still stored */
  async findReaders(entry: MessageEntry, card: Pick<Card, 'cluster'> | undefined): Promise<MessageReaders> {
    const { author, message } = entry
    const isLine = author !== 'quorum'
    const audience = isLine ? {} : await this.#findAudience(entry, card)
    const asker = isLine ? author : (entry.onlyTo ?? audience.asker)

    if (this.#wasSentDirectly(entry, card) || this.#continuesDirectMessages(entry, asker))
      return { audience, onlyTo: this.#account, isDirect: true }

    const isPrivate = isLine ? this.#context.webChat.isPrivateLine(message.title) : this.#isPrivateAnswer(entry)
    return { audience, onlyTo: entry.onlyTo ?? (isPrivate ? asker : undefined), isDirect: false }
  }

  /** Returns whether Quorum sent this card to the account, which we can tell by the form of its key. */
  #wasSentDirectly({ id, message }: MessageEntry, card: Pick<Card, 'cluster'> | undefined): boolean {
    // A page, and the notices to a user who has handed an incident over.
    if (/^(?:page|handover)\./.test(id)) return true
    // An alert, such as `i-4f2a.1.0.ana.web.ana`. A reminder to a channel has such a key too, but only has a title.
    if (/^i-[a-z0-9]+\.\d/.test(id)) return message.fields !== undefined
    // The notice that a shift begins. Unlike the recap for the channels, it isn't about a cluster.
    if (id.startsWith('o-')) return card ? card.cluster === undefined : !this.#isConfigured && !message.fields
    // An alarm about Redis, which also goes to the configured channels.
    return id.startsWith('store-') && !this.#isConfigured && this.#context.webChat.accounts.includes(this.#account)
  }

  /** Returns whether the message is a reply to a direct message, or part of the recipient's own conversation. */
  #continuesDirectMessages(entry: MessageEntry, asker: Identity | undefined): boolean {
    const { id, threadId = '', message } = entry
    const isRequestToRun = id.startsWith('r-') && message.request !== undefined
    if (isRequestToRun) return this.#isPersonal
    if (openStates.includes(message.state) || (asker ?? this.#account) !== this.#account) return false

    const parent = this.#entriesById.get(threadId)
    if (parent && this.#wasSentDirectly(parent, undefined)) return true
    return this.#isPersonal && asker !== undefined
  }

  #isPrivateAnswer(entry: MessageEntry): boolean {
    // In format 4, this was the only job that just reads.
    if (entry.message.command === 'access realm test') return true

    return isPlainAnswer(entry) && this.#listCommands(entry.id).some(needsMoreThanViewer)
  }

  /** Returns the commands in the typed text that a card answers, which are several for a pasted block. */
  #listCommands(card: string) {
    const line = this.#linesByCard.get(firstCardOfBlock(card))
    return line ? this.#context.webChat.commandsIn(line.message.title) : []
  }

  async #findAudience(entry: MessageEntry, card: Pick<Card, 'cluster'> | undefined): Promise<Audience> {
    const { id, message } = entry
    const typedBy = this.#linesByCard.get(firstCardOfBlock(id))?.author
    const order = await this.#readOrder(entry)
    const commands = order ? this.#context.webChat.commandsIn(order.path) : this.#listCommands(id)
    // A command that needs no cluster, such as `job list`, stored the channel's cluster but can show any other.
    const isAboutOneCluster = commands.length > 0 && commands.every(({ scope }) => scope === 'cluster')

    if (order) {
      const asker = typedBy ?? order.requester
      return isAboutOneCluster ? { ...audienceOf(order), asker } : { asker }
    }
    if (isPlainAnswer(entry) && commands.length === 0) return { asker: typedBy, role: this.#guessRole(entry) }

    const hasReliableCluster = isAboutOneCluster || !isOrderCardKey(id)
    const cardCluster = hasReliableCluster ? card?.cluster : undefined
    return {
      asker: typedBy,
      cluster: (await this.#readIncidentCluster(entry)) ?? message.event?.cluster ?? cardCluster,
    }
  }

  /**
   * Returns the role that may read an answer whose command we don't know, usually because a button ran it. That is the
   * highest role that the reading buttons of the card above it need.
   */
  #guessRole({ threadId = '', message }: MessageEntry): Audience['role'] {
    const { commandsIn, isPrivateLine } = this.#context.webChat
    const parent = this.#entriesById.get(threadId)
    if (!parent) return message.log || message.files ? 'admin' : undefined

    const privateLines = (parent.message.actions ?? []).flatMap(({ line }) => line ?? []).filter(isPrivateLine)
    const neededRoles = privateLines.flatMap(commandsIn).map(roleToRequest)
    if (neededRoles.includes('admin')) return 'admin'
    return neededRoles.includes('operator') ? 'operator' : undefined
  }

  /** Returns the pending order or the job of a card, of its copy, or of a notification such as `n-CARD.due`. */
  async #readOrder({ id, message }: MessageEntry): Promise<Order | undefined> {
    const card = /^n-([^.~]+)/.exec(id)?.[1] ?? originalCard(id)
    const pending = await this.#read<PendingOrder>('pending', card, 'pending', 'sealed')
    return pending?.order ?? this.#read<Order>('record', message.job ?? jobIdOf({ card }), 'run', 'record')
  }

  async #readIncidentCluster({ id, message }: MessageEntry): Promise<string | undefined> {
    const incident = /^i-[a-z0-9]+(?=\.)/.exec(id)?.[0] ?? message.incident
    if (incident === undefined) return undefined
    return (await this.#read<{ cluster: string }>('incident', incident, 'incidents:one', 'sealed'))?.cluster
  }

  async #read<T>(kind: string, id: string, keyStart: string, field: string): Promise<T | undefined> {
    const { redis, prefix, recordCrypto } = this.#context
    const sealed = await redis.hget(`${prefix}:${keyStart}:${id}`, field)
    return recordCrypto.verify(kind, id, sealed ?? '') as T | undefined
  }
}

/** Returns whether a card shows what a command has read, as opposed to a change, a question or an error. */
function isPlainAnswer({ id, message }: MessageEntry): boolean {
  const { request, command, job, form, error, state } = message
  const isAboutChange = [request, command, job, form].some((part) => part !== undefined)
  return isOrderCardKey(id) && !isAboutChange && error === undefined && !openStates.includes(state)
}
