/** Completes a line from the conversation, checks that its guests are still the same ones, and has the resolver read it. */

import { blank, type Turn } from '../../core/conversation.ts'
import type { UserError } from '../../core/errors.ts'
import type { Locale } from '../../core/language.ts'
import { opensForm } from '../../core/message.ts'
import type { DispatchServices, TypedLine } from '../../orders/events.ts'
import type { Interpretation } from '../resolver/interpret.ts'
import { splitOptions } from '../resolver/resolve-line.ts'
import { asTyped, type CompletedLine, completeLine, type TurnContext } from './complete-line.ts'
import { listMentionedNames, replaceWords } from './completion.ts'
import { findAgreeButton, type OpenQuestion } from './open-question.ts'
import { readReply } from './replies.ts'
import { openScene, type Scene } from './scene.ts'
import { findAlertsAbove } from './subjects.ts'

interface Talk {
  typed: TypedLine
  locale: Locale
  /** The newest turn first. */
  history: readonly Turn[]
  question: OpenQuestion | undefined
  /** Why the line was refused, if it begins with an exact command. */
  exact: UserError | undefined
}

export interface Understood {
  scene: Scene
  completed: CompletedLine
  interpretation: Interpretation
}

/** Memory stays in its cluster: a line that leans on it is read there, and any other where it would be read without memory. */
export async function understand(talk: Talk, services: DispatchServices): Promise<Understood> {
  let scene = await openScene(talk, await findAlertsAbove(talk.typed, talk.history, services), services)
  let completed = await complete(talk, scene, services)

  if (completed.source === 'typed' && scene.isClusterFromMemory) {
    scene = await openScene({ ...talk, history: [] }, [], services)
    completed = await complete(talk, scene, services)
  }
  return { scene, completed, interpretation: interpretCompleted(completed, scene) }
}

function interpretCompleted({ request, sentence, unused = '' }: CompletedLine, { reader }: Scene): Interpretation {
  if (!request) return reader.interpret(sentence)

  const candidate = { ...reader.readRequest(request), unused }
  const unaccounted = [...reader.read(request.unplaced?.join(' ') ?? '').words]
  if (unaccounted.length === 0) return { verdict: 'sure', candidates: [candidate], hasUnknownWords: false }
  return { verdict: 'partial', candidates: [], blocked: candidate, unaccounted, hasUnknownWords: true }
}

async function complete(
  { typed, question, exact }: Talk,
  scene: Scene,
  services: DispatchServices,
): Promise<CompletedLine> {
  const { subject, reader } = scene
  const { sentence: text } = splitOptions(typed.text)
  const reply = readReply(text)
  const { actions = [] } = question?.card.message ?? {}
  const offered =
    question && !findAgreeButton(question) ? actions.flatMap(({ id, line }) => (!opensForm(id) && line) || []) : []

  // After a drill's plan, "run it" answers no question, and is a request.
  if ((reply && (question || !/\b(?:run|ejec|let'?s do)/i.test(text))) || !subject) return asTyped(text)

  const previous = await findPrevious(scene, question, services)
  const completed = completeLine(text, { subject, ...previous, offered }, reader, exact)
  if (completed.source === 'typed' || completed.asks) return completed

  const typedNames = listMentionedNames(text, reader)
  const listed = completed.sentence.replace(/\b(?:vmids|guests?):(\S+)/, (_, names) => names.replaceAll(',', ' '))
  const { words } = reader.read(listed)
  const remembered = words.filter(({ thing }) => thing?.guest && !typedNames.includes(thing.value))
  if (!(await subject.isReplaced(remembered.map(({ thing }) => thing!.guest!.vmid)))) return completed

  const sentence = replaceWords(listed, remembered, blank)
  return { ...completed, sentence, asks: { choices: [], cause: 'subject-gone' } }
}

async function findPrevious(
  { turns, reader }: Scene,
  question: OpenQuestion | undefined,
  { outbox }: DispatchServices,
): Promise<Pick<TurnContext, 'previous' | 'asked'>> {
  const turn = turns.find(
    ({ line, choices, isAside }) => (line ?? choices) && !line?.startsWith('hello') && !(question && isAside),
  )
  if (turn?.sentence === undefined) return {}

  // The question may be a form or a confirmation that has followed the yes to this turn.
  const isAsked = question !== undefined && (question.turn === turn || question.turn.sentence === undefined)
  const isOpen = isAsked || (turn === turns[0] && (await outbox.find(turn.card))?.message.state === 'refused')
  if (turn.choices) return isOpen ? { asked: { sentence: turn.sentence, choices: turn.choices } } : {}

  const request = turn.request ?? reader.parseRequest(turn.sentence)
  return { previous: request && { request, isOpen } }
}
