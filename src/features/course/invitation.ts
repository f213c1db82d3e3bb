/** Points users to the Proxmox course from the replies to `hello` and `help`. */
import type { Answer } from '../../core/command.ts'
import type { Language } from '../../core/language.ts'
import type { Services } from '../../core/services.ts'
import { courseTexts } from './texts.ts'

/**
 * Prepends a line about the course to a chat card. Students with an open lesson are told how to get back to it, and
 * everyone else is invited to start. Returns the card unchanged if this installation has no course.
 */
export function withInvitation(
  card: Answer & { text: string },
  { hasCourse, student }: Services,
  language: Language,
): Answer {
  if (!hasCourse && !student) return card
  const { invitation, wayBack } = courseTexts[language]
  return { ...card, text: `${student?.progress().lessonId ? wayBack : invitation}\n${card.text}` }
}
