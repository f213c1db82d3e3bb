/**
 * Interprets a free-text chat message in the context of its conversation. Called by converse.ts.
 *
 * We load the context (scene.ts), fill in references such as "it" (complete-line.ts), check that the guests taken from
 * the conversation haven't been replaced since, and then let the natural-language resolver find the matching commands.
 */

import { blank, type Turn } from '../../core/conversation.ts'
import type { UserError } from '../../core/errors.ts'
import type { Locale } from '../../core/language.ts'
import { opensForm } from '../../core/message.ts'
import type { DispatchServices, OpenQuestion, TypedLine } from '../../orders/events.ts'
import type { Interpretation } from '../resolver/interpret.ts'
import { asTyped, type CompletedLine, completeLine, type TurnContext } from './complete-line.ts'
import { listMentionedNames, replaceWords } from './completion.ts'
import { findAgreeButton } from './open-question.ts'
import { openScene, type Scene } from './scene.ts'
import { findAlertsAbove } from './subjects.ts'

interface MessageContext {
  typed: TypedLine
  /** The message without `--explain` and `cluster:NAME`. */
  text: string
  namedCluster: string | undefined
  isYesOrNo: boolean
  locale: Locale
  /** The user's earlier messages and clicks, newest first. */
  history: readonly Turn[]
  question: OpenQuestion | undefined
  /** The error with which the message was rejected, if it starts with an exact command. */
  exact: UserError | undefined
}

export interface Understood {
  scene: Scene
  completed: CompletedLine
  interpretation: Interpretation
}

/**
 * Completes and interprets a message. A message that relies on the conversation is interpreted in the conversation's
 * cluster. Any other message uses the cluster that it would have used without a conversation.
 */
export async function understand(talk: MessageContext, services: DispatchServices): Promise<Understood> {
  let scene = await openScene(talk, await findAlertsAbove(talk.typed, talk.history, services), services)
  let completed = await complete(talk, scene, services)

  // The message didn't rely on the conversation, so start again without the cluster that we took from it.
  if (completed.source === 'typed' && scene.isClusterFromMemory) {
    scene = await openScene({ ...talk, history: [] }, [], services)
    completed = await complete(talk, scene, services)
  }
  return { scene, completed, interpretation: interpretCompleted(completed, scene) }
}

/**
 * Interprets a completed message. An amended request needs no matching, but is `partial` if it has unassigned words.
 */
function interpretCompleted({ request, sentence, unused = '' }: CompletedLine, { reader }: Scene): Interpretation {
  if (!request) return reader.interpret(sentence)

  const candidate = { ...reader.readRequest(request), unused }
  const unaccounted = [...reader.read(request.unplaced?.join(' ') ?? '').words]
  if (unaccounted.length === 0) return { verdict: 'sure', candidates: [candidate], hasUnknownWords: false }
  return { verdict: 'partial', candidates: [], blocked: candidate, unaccounted, hasUnknownWords: true }
}

/** Fills in what the message leaves to the conversation, such as "it" or the rest of the request after "no, 8G". */
async function complete(
  { text, isYesOrNo, question, exact }: MessageContext,
  scene: Scene,
  services: DispatchServices,
): Promise<CompletedLine> {
  const { subject, reader } = scene
  const { actions = [] } = question?.card.message ?? {}
  // If the question has no single button for "yes", collect the command lines that the user can choose from.
  const offered =
    question && !findAgreeButton(question) ? actions.flatMap(({ id, line }) => (!opensForm(id) && line) || []) : []

  // A plain yes or no needs no completion. But without a pending question, "run it" (after a drill's plan, say) is a
  // request.
  if ((isYesOrNo && (question || !/\b(?:run|ejec|let'?s do)/i.test(text))) || !subject) return asTyped(text)

  const previous = await findPrevious(scene, question, services)
  const completed = completeLine(text, { subject, ...previous, offered }, reader, exact)
  if (completed.source === 'typed' || completed.asks) return completed

  // If a guest that we filled in has been replaced since it was discussed, ask the user instead.
  const typedNames = listMentionedNames(text, reader)
  // Turn `vmids:100,101` into `100 101`, so that each guest is read as a word of its own.
  const withPlainNames = completed.sentence.replace(/\b(?:vmids|guests?):(\S+)/, (_, names) =>
    names.replaceAll(',', ' '),
  )
  const { words } = reader.read(withPlainNames)
  const remembered = words.filter(({ thing }) => thing?.guest && !typedNames.includes(thing.value))
  if (!(await subject.isReplaced(remembered.map(({ thing }) => thing!.guest!.vmid)))) return completed

  const sentence = replaceWords(withPlainNames, remembered, blank)
  return { ...completed, sentence, asks: { choices: [], cause: 'subject-gone' } }
}

/** Returns what the message may follow up on: the user's last request, or our question about which name they meant. */
async function findPrevious(
  { turns, reader }: Scene,
  question: OpenQuestion | undefined,
  { outbox }: DispatchServices,
): Promise<Pick<TurnContext, 'previous' | 'asked'>> {
  // Find the latest request or list of choices. Skip greetings, and side questions while a question is pending.
  const turn = turns.find(
    ({ line, choices, isAside }) => (line ?? choices) && !line?.startsWith('hello') && !(question && isAside),
  )
  if (turn?.sentence === undefined) return {}

  // The pending question may belong to a later turn, such as a confirmation that appeared after the user accepted this
  // one.
  const isAsked = question !== undefined && (question.turn === turn || question.turn.sentence === undefined)
  // A request that was just rejected is open too, since the user may be about to correct it.
  const isOpen = isAsked || (turn === turns[0] && (await outbox.find(turn.card))?.message.state === 'refused')
  if (turn.choices) return isOpen ? { asked: { sentence: turn.sentence, choices: turn.choices } } : {}

  const request = turn.request ?? reader.parseRequest(turn.sentence)
  return { previous: request && { request, isOpen } }
}
