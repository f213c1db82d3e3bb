import { type Answer, act, type CommandWords, type Plan, type PlanContext } from '../../core/command.ts'
import { lessonCard } from './cards.ts'
import type { Lesson } from './lesson.ts'
import { openLesson, requireStudent } from './progress.ts'

/** A change to a student's progress or simulated hardware, which has no equivalent in Proxmox for `--explain` to show. */
export const changeLab = (title: string, change: () => Promise<Answer>): Plan =>
  act({ title, shows: [], explain: { shell: [], clicks: [] }, act: change })

/** Shows a lesson, and opens it unless it is open. Buttons and incidents use its language from then on. */
export function planLesson(
  lesson: Lesson,
  { asker, services }: Pick<PlanContext<unknown, CommandWords>, 'asker' | 'services'>,
): Plan {
  const student = requireStudent(services)
  const card = lessonCard(lesson, asker.language)
  return changeLab(card.title, async () => {
    await services.preferences.setLanguage(asker.identity, asker.language)
    if (student.progress().lessonId !== lesson.id) await openLesson(student, lesson)
    return card
  })
}
