/**
 * Handles a line that isn't an exact command. conversation/converse.ts works out what it means, and this file posts the
 * result: an offer, a question, or the error with which the line was rejected as a command.
 */
import type { UserError } from '../core/errors.ts'
import { readButtonTimestamp } from '../core/guests/guest-identity.ts'
import type { Locale } from '../core/language.ts'
import { asksBack } from '../core/message.ts'
import { requireOpenChannel } from '../orders/choose-cluster.ts'
import type { DispatchServices, Line, TypedSentence } from '../orders/events.ts'
import { scheduleExpiry } from '../orders/flow/expiry.ts'
import { readingOnce } from '../orders/read-once.ts'
import { parseLine } from '../syntax/parse-line.ts'
import { auditRefusal, postReply, replyWithError, toRequest, type UserRequest } from './conversation/answers.ts'
import { converse } from './conversation/converse.ts'
import { detectLanguage } from './resolver/interpret.ts'
import type { Resolution } from './resolver/resolve-line.ts'

export async function handleSentence(
  sentence: TypedSentence,
  locale: Locale,
  services: DispatchServices,
): Promise<void> {
  const { typed, parsed, refusal } = sentence
  requireOpenChannel(typed, services)

  // If a redelivered message already has a reply, keep it. The conversation has moved on, so "stop it" might now
  // resolve to a different guest.
  const request = toRequest(sentence, locale, services)
  const earlierReply = await services.outbox.find(request.card)
  if (earlierReply && earlierReply.message.state !== 'running') return

  const resolution = await resolve(sentence, chooseLocale(sentence, locale, services), services)
  const translatedRequest = { ...request, locale: resolution.locale }
  switch (resolution.kind) {
    case 'answered':
      return
    case 'card':
      return postResolverCard(resolution, translatedRequest, services)
    case 'failed': {
      const command = { typed, parsed: parseLine(resolution.line, services.catalogue) }
      return replyWithError(resolution.error, toRequest(command, resolution.locale, services), services, resolution)
    }
    case 'unresolved':
      // The resolver didn't understand the message either, so report the original error. If the message begins with a
      // valid command, reply in the user's usual language instead of the detected one.
      return replyWithError(refusal, parsed.entry ? request : translatedRequest, services, resolution)
  }
}

/**
 * Replies to a valid command that was rejected because of a value, which may be an ordinary word, as in `vm start it`.
 * The user gets `refusal` unless the resolver finds a better meaning.
 */
export function reinterpretCommand(
  { typed, parsed }: Line,
  refusal: UserError,
  locale: Locale,
  services: DispatchServices,
): Promise<void> {
  return handleSentence({ kind: 'sentence', typed, parsed, refusal }, locale, services)
}

/**
 * Returns `locale`, or Spanish for a Spanish sentence that begins with an English command, as in `status de web`. For
 * any other sentence, `locale` already has the detected language.
 */
function chooseLocale({ parsed, refusal }: TypedSentence, locale: Locale, { catalogue }: DispatchServices): Locale {
  // An unknown guest or node name alone says nothing about the language.
  const isWrongName = /^unknown-(?:guest|node)/.test(refusal.code) && refusal.others.length === 0
  const isSpanish = parsed.entry !== undefined && !isWrongName && detectLanguage(parsed.text, catalogue) === 'es'
  return isSpanish ? { ...locale, language: 'es' } : locale
}

async function resolve(
  sentence: TypedSentence,
  locale: Locale,
  services: DispatchServices,
): Promise<Resolution & { locale: Locale }> {
  try {
    // The resolver may plan several commands, so let them share their Proxmox responses.
    return await readingOnce(services, (shared) => converse(sentence, locale, shared))
  } catch (error) {
    return { kind: 'failed', line: sentence.parsed.text, error, locale }
  }
}

async function postResolverCard(
  { message, cluster, offer }: Extract<Resolution, { kind: 'card' }>,
  request: UserRequest,
  services: DispatchServices,
): Promise<void> {
  // The message wasn't run as typed, so the audit trail says how close it came to a command.
  const result = message.kind === 'offer' ? 'unknown-command-near' : 'unknown-meaning'
  if (asksBack(message)) await auditRefusal(request, { result }, services)

  // Record the time, because VMIDs get reused and an old button mustn't act on a newer guest with the same ID.
  const seenAtSeconds =
    cluster === undefined
      ? undefined
      : await readButtonTimestamp(message, () => services.clusters.withoutNames(cluster))
  if (asksBack(message)) await scheduleExpiry(request.card, services)
  await postReply({ message, cluster, seenAtSeconds, offer, onlyTo: request.identity }, request, services)
}
