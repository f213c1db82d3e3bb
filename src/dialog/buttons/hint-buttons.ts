/**
 * Gives a refusal the buttons for the commands in its hint. For example, a refusal with the hint `vm stop web1` gets a
 * button that runs it.
 *
 * No button is offered that the person's role forbids, and each acts in the cluster of the refused line.
 */
import type { Card } from '../../core/cards/outbox.ts'
import { readButtonTimestamp } from '../../core/guests/guest-identity.ts'
import type { Message } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Strings } from '../../core/ports.ts'
import { isRoleAtLeast, roleToRequest } from '../../core/roles.ts'
import type { Conversation } from '../../orders/alerts.ts'
import { chooseCluster } from '../../orders/choose-cluster.ts'
import type { DispatchServices } from '../../orders/events.ts'
import type { ReadLine } from '../../orders/read-order.ts'
import { rightsFor, toRoleScope } from '../../orders/rights.ts'
import type { Entry } from '../../syntax/catalogue.ts'
import type { OwnErrors } from '../../syntax/error-message.ts'
import { fixButtons } from '../../syntax/labels/fix-buttons.ts'
import { readArguments } from '../../syntax/parse.ts'
import { listCompleteLines, repairHint, type Suggestion } from '../../syntax/repair-hint.ts'

interface Refusal {
  conversation: Conversation
  /** The refused line, if its command is known. */
  read: ReadLine | undefined
  strings: Strings
  own: OwnErrors
}

/**
 * Returns the parts of a refusal's card, with a button for each command in its hint. It skips those that would be
 * refused for the reader's role or for a missing cluster.
 */
export async function withHintButtons(
  message: Message,
  { conversation, read, strings, own }: Refusal,
  services: DispatchServices,
): Promise<Pick<Card, 'message' | 'cluster' | 'seenAtSeconds'>> {
  if (!message.error) return { message }

  const { catalogue } = services
  const refused = read && { entry: read.entry, given: readArguments(read.rest, read.entry.command).given }
  const repaired = repairHint(message.error, refused, catalogue)
  const findClusterOf = ({ values }: Suggestion) =>
    findCluster(values.cluster ?? refused?.given.cluster, conversation, services)

  const suggestions: Suggestion[] = []
  for (const suggestion of repaired.suggestions) {
    const isAllowed = await canRun(suggestion.entry, await findClusterOf(suggestion), conversation, services)
    if (isAllowed) suggestions.push(suggestion)
  }

  const error = { ...repaired.error, commands: listCompleteLines(suggestions) }
  const [first] = suggestions
  if (!first) return { message: { ...message, error } }

  const actions = fixButtons({ error, suggestions }, { refused, strings, own, catalogue })
  const offered = { ...message, error, actions }
  const cluster = await findClusterOf(first)

  // Only a line with arguments can name a guest, and most refusals need not wait for the cluster's clock.
  const needsDate = cluster !== undefined && suggestions.some(mayNameGuest)
  return {
    message: offered,
    cluster,
    seenAtSeconds: needsDate ? await readButtonTimestamp(offered, () => services.clusters.get(cluster)) : undefined,
  }
}

const mayNameGuest = ({ entry, values }: Suggestion): boolean =>
  entry.command.cluster !== false && Object.keys(values).some((name) => name !== 'cluster')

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
