import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { learnButtons } from '../../src/features/course/cards.ts'
import { changeLab } from '../../src/features/course/plans.ts'
import { requireOpenLesson, requireStudent, resultOf, saveResult } from '../../src/features/course/progress.ts'

export default defineCommand({
  aliases: { es: ['pista'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({}),
  text: {
    en: {
      summary: 'Get a hint for your task; each one reveals more',
      args: {},
      words: {
        title: 'Hint {number} of {count}',
        startOver: 'If nothing helps, `/pve learn reset` prepares the lesson again.',
      },
    },
    es: {
      summary: 'Pedir una pista para tu tarea; cada una revela más',
      args: {},
      words: {
        title: 'Pista {number} de {count}',
        startOver: 'Si nada funciona, `/pve aprender reiniciar` prepara la lección de nuevo.',
      },
    },
  },
  phrases: {
    en: ['(|give me a|another) hint', 'stuck on the lesson'],
    es: ['(|dame una|otra) pista'],
  },
  examples: [{ say: 'learn hint', refuses: 'course-off' }],
  plan({ asker: { language }, say, services }) {
    const student = requireStudent(services)
    const lesson = requireOpenLesson(student)

    const { hints } = lesson.text[language]
    const hintCount = Math.min(resultOf(student.progress(), lesson).hintCount + 1, hints.length)
    const title = say('title', { number: hintCount, count: hints.length })
    const text = hints[hintCount - 1]!

    return changeLab(title, async () => {
      await saveResult(student, lesson, { hintCount })

      const hasMoreHints = hintCount < hints.length
      if (hasMoreHints) return { title, state: 'info', text, actions: learnButtons(['check', 'hint'], language) }
      return {
        title,
        state: 'info',
        text: `${text}\n\n${say('startOver')}`,
        actions: learnButtons(['check'], language),
      }
    })
  },
})
