/**
 * Turns the commands in the hint of a refusal into buttons. For example, a refusal with the hint `vm stop web1` gets a
 * button that runs it.
 *
 * A button must do what the person wanted. So none is offered that their role forbids, it acts in the cluster of the
 * refused line, and a correction of a scheduled line keeps its `at:`.
 */
import type { Card } from '../../core/cards/outbox.ts'
import { readButtonTimestamp } from '../../core/guests/guest-identity.ts'
import type { Message, MessageError } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Strings } from '../../core/ports.ts'
import { isRoleAtLeast, roleToRequest } from '../../core/roles.ts'
import type { Conversation } from '../../orders/alerts.ts'
import { chooseCluster } from '../../orders/choose-cluster.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { rightsFor, toRoleScope } from '../../orders/rights.ts'
import type { Entry } from '../../syntax/catalogue.ts'
import { fixButtons, type OwnErrors, withCommands } from '../../syntax/error-message.ts'
import { readArguments, type Token, tokenize } from '../../syntax/parse.ts'
import { quoteArg } from '../../syntax/write-line.ts'

interface CommandLine {
  entry: Entry
  rest: readonly Token[]
}

interface Refusal {
  conversation: Conversation
  /** The refused line, if its command is known. */
  read: CommandLine | undefined
  strings: Strings
  own: OwnErrors
}

/**
 * Gives a refusal a button for each command in its hint, except those that would be refused for the reader's role or for a missing
 * cluster. Returns the parts of its card.
 */
export async function withHintButtons(
  message: Message,
  { conversation, read, strings, own }: Refusal,
  services: DispatchServices,
): Promise<Pick<Card, 'message' | 'cluster' | 'seenAtSeconds'>> {
  if (!message.error) return { message }

  const namedCluster = read && readGivenArguments(read).cluster

  const errorWithTime = read ? keepTime(message.error, read, services) : message.error

  const commands: string[] = []
  const offers: CommandLine[] = []
  for (const line of withCommands(errorWithTime, services.catalogue).commands ?? []) {
    const offer = services.catalogue.findExact(tokenize(line.replace(/^\/?pve /, '')))!
    const cluster = await findCluster(readGivenArguments(offer).cluster ?? namedCluster, conversation, services)
    if (!(await canRun(offer.entry, cluster, conversation, services))) continue

    commands.push(line)
    offers.push(offer)
  }

  const error = { ...errorWithTime, commands }
  const [first] = offers
  if (!first) return { message: { ...message, error } }

  const offered = { ...message, error, actions: fixButtons(strings, own, error) }
  const offersCluster = readGivenArguments(first).cluster
  const cluster = await findCluster(offersCluster ?? namedCluster, conversation, services)

  // Only a line with arguments can name a guest, and most refusals need not wait for the cluster's clock.
  const needsDate = cluster !== undefined && offers.some(mayNameGuest)
  return {
    message: offered,
    // A click adds the card's cluster to the line.
    cluster: offersCluster === undefined ? cluster : undefined,
    seenAtSeconds: needsDate ? await readButtonTimestamp(offered, () => services.clusters.get(cluster)) : undefined,
  }
}

/** A hint that corrects a line with `at:` gets that time too. Its button would otherwise make the change now. */
function keepTime(error: MessageError, read: CommandLine, { catalogue }: DispatchServices): MessageError {
  const { at } = readGivenArguments(read)
  const isAboutTime = error.code.startsWith('at-')
  if (at === undefined || isAboutTime) return error

  let { hint } = error
  for (const line of withCommands(error, catalogue).commands ?? []) {
    const offer = catalogue.findExact(tokenize(line.replace(/^\/?pve /, '')))!
    const lacksTime = offer.entry.file === read.entry.file && readGivenArguments(offer).at === undefined
    if (!lacksTime) continue

    const written = hint.includes(`\`${line}\``) ? `\`${line}\`` : line
    hint = hint.replace(written, () => written.replace(line, () => `${line} at:${quoteArg(at)}`))
  }
  return { ...error, hint }
}

const readGivenArguments = ({ entry, rest }: CommandLine) => readArguments(rest, entry.command).given

const mayNameGuest = ({ entry, rest }: CommandLine): boolean => entry.command.cluster !== false && rest.length > 0

/** The refusal must be shown whatever fails here, if only without its buttons. */
const findCluster = (namedCluster: string | undefined, conversation: Conversation, services: DispatchServices) =>
  bestEffort(chooseCluster(namedCluster, conversation, services), 'only a button is lost')

async function canRun(
  { command }: Entry,
  cluster: string | undefined,
  { identity, target }: Conversation,
  { access }: DispatchServices,
): Promise<boolean> {
  if (command.cluster !== false && cluster === undefined) return false
  if (command.role === 'anyone') return true

  const place = toRoleScope({ ...command, cluster: cluster ?? '' }, target)
  const rights = await bestEffort(rightsFor(access, command, identity, place), 'only a button is lost')
  return isRoleAtLeast(rights?.role, roleToRequest(command))
}
