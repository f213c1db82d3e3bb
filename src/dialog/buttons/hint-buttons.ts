/**
 * Adds buttons to an error message for the commands that its hint suggests. For example, an error with the hint
 * `vm stop web1` gets a button that runs that command.
 *
 * We only offer buttons that the user's role allows, and they act on the same cluster as the rejected command.
 */
import type { Card } from '../../core/cards/outbox.ts'
import { type Unavailable, UserError } from '../../core/errors.ts'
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
import { suggestCorrections } from '../../syntax/corrections.ts'
import type { OwnErrors } from '../../syntax/error-message.ts'
import { fixButtons } from '../../syntax/labels/fix-buttons.ts'
import type { ParsedLine } from '../../syntax/parse-line.ts'
import { listCompleteLines, repairHint, type Suggestion } from '../../syntax/repair-hint.ts'

/** The context of a rejected command. */
interface Refusal {
  conversation: Conversation
  parsed: ParsedLine
  /** The error itself, which may list the words that the user could have meant. */
  cause?: UserError | Unavailable
  strings: Strings
  /** The command's own error texts, which take precedence over the shared ones. */
  own: OwnErrors
}

/**
 * Returns the card fields for an error message, with a button for each correction of a mistyped word and each
 * command in its hint. Skips commands that the user's role doesn't allow, or whose cluster we can't determine.
 */
export async function withHintButtons(
  message: Message,
  { conversation, parsed, cause, strings, own }: Refusal,
  services: DispatchServices,
): Promise<Pick<Card, 'message' | 'cluster' | 'seenAtSeconds'>> {
  if (!message.error) return { message }

  const { catalogue } = services
  const refused = parsed.entry && { entry: parsed.entry, given: parsed.given }
  // `repairHint` extracts the commands from the hint, and completes them from the rejected line where it can.
  const repaired = repairHint(message.error, refused, catalogue)
  const findClusterOf = ({ values }: Suggestion) =>
    findCluster(values.cluster ?? refused?.given.cluster, conversation, services)

  const corrections = parsed.entry && cause instanceof UserError ? suggestCorrections(cause, parsed, catalogue) : []
  // Once we have a better correction, skip the hint's, which only takes the first valid value.
  const hinted = repaired.suggestions.filter(({ difference }) => corrections.length === 0 || !difference)

  const suggestions: Suggestion[] = []
  for (const suggestion of [...corrections, ...hinted]) {
    const isAllowed = await canRun(suggestion.entry, await findClusterOf(suggestion), conversation, services)
    if (isAllowed) suggestions.push(suggestion)
  }

  const isHintReplaced =
    hinted.length < repaired.suggestions.length && repaired.error.commands?.[0] === repaired.error.hint
  const hint = isHintReplaced ? corrections[0]!.line : repaired.error.hint
  const error = { ...repaired.error, hint, commands: listCompleteLines(suggestions, hint) }
  const [first] = suggestions
  if (!first) return { message: { ...message, error } }

  const actions = fixButtons({ error, suggestions }, { strings, own, catalogue })
  // Highlight no guess while there is a button that is sure to work, such as the one that lists the nodes.
  const sureButton = actions[suggestions.findIndex(({ isGuess }) => !isGuess)]
  if (first.isGuess && sureButton) sureButton.style = 'primary'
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
