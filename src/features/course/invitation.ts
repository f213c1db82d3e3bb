import type { Answer } from '../../core/command.ts'
import type { Language } from '../../core/language.ts'
import type { Services } from '../../core/services.ts'
import { courseTexts } from './texts.ts'

/** Begins a card with the way to the course, where there is one. */
export function withInvitation(
  card: Answer & { text: string },
  { hasCourse, student }: Services,
  language: Language,
): Answer {
  if (!hasCourse && !student) return card
  const { invitation, wayBack } = courseTexts[language]
  return { ...card, text: `${student?.progress().lessonId ? wayBack : invitation}\n${card.text}` }
}
