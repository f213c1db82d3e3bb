/**
 * Adds buttons to an error message for the commands that its hint suggests. For example, an error with the hint
 * `vm stop web1` gets a button that runs that command.
 *
 * We only offer buttons that the user's role allows, and they act on the same cluster as the rejected command.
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
import { toCommandScope } from '../../orders/rights.ts'
import type { Entry } from '../../syntax/catalogue.ts'
import type { OwnErrors } from '../../syntax/error-message.ts'
import { fixButtons } from '../../syntax/labels/fix-buttons.ts'
import type { ParsedLine } from '../../syntax/parse-line.ts'
import { listCompleteLines, repairHint, type Suggestion } from '../../syntax/repair-hint.ts'

/** The context of a rejected command. */
interface Refusal {
  conversation: Conversation
  parsed: ParsedLine
  strings: Strings
  /** The command's own error texts, which take precedence over the shared ones. */
  own: OwnErrors
}

/**
 * Returns the card fields for an error message, with a button for each command in its hint. Skips commands that the
 * user's role doesn't allow, or for which we can't determine the cluster.
 */
export async function withHintButtons(
  message: Message,
  { conversation, parsed, strings, own }: Refusal,
  services: DispatchServices,
): Promise<Pick<Card, 'message' | 'cluster' | 'seenAtSeconds'>> {
  if (!message.error) return { message }

  const { catalogue } = services
  const refused = parsed.entry && { entry: parsed.entry, given: parsed.given }
  // `repairHint` extracts the commands from the hint, and completes them from the rejected line where it can.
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
  const messageWithButtons = { ...message, error, actions }
  const cluster = await findClusterOf(first)

  // The timestamp protects against reused VMIDs, but costs a request to the cluster. Only fetch it if a suggested
  // command has arguments and so may refer to a guest.
  const needsTimestamp = cluster !== undefined && suggestions.some(mayNameGuest)
  return {
    message: messageWithButtons,
    cluster,
    seenAtSeconds: needsTimestamp
      ? await readButtonTimestamp(messageWithButtons, () => services.clusters.withoutNames(cluster))
      : undefined,
  }
}

const mayNameGuest = ({ entry, values }: Suggestion): boolean =>
  entry.command.scope === 'cluster' && Object.keys(values).some((name) => name !== 'cluster')

/**
 * Returns the cluster for a button, or `undefined` on failure. The error must be shown even if it loses its buttons.
 */
const findCluster = (namedCluster: string | undefined, conversation: Conversation, services: DispatchServices) =>
  bestEffort(chooseCluster(namedCluster, conversation, services), 'only a button is lost')

async function canRun(
  { command }: Entry,
  cluster: string | undefined,
  { identity, target }: Conversation,
  { access }: DispatchServices,
): Promise<boolean> {
  if (command.scope === 'cluster' && cluster === undefined) return false
  if (command.role === 'anyone') return true

  const place = toCommandScope(command, cluster, target)
  const rights = await bestEffort(access.rightsOf(identity, command, place), 'only a button is lost')
  return isRoleAtLeast(rights?.role, roleToRequest(command))
}
