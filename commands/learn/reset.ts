import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { describeTask, learnButtons } from '../../src/features/course/cards.ts'
import { changeLab } from '../../src/features/course/plans.ts'
import { findOpenLesson, openLesson, requireStudent } from '../../src/features/course/progress.ts'
import { lessonNumber, lessons } from '../../src/features/course/syllabus.ts'

export default defineCommand({
  aliases: { es: ['reiniciar', 'restablecer'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({}),
  text: {
    en: {
      summary: 'Put your simulated cluster back to the start of the lesson; your progress stays',
      args: {},
      words: { title: 'Reset your cluster', done: 'Your cluster is back at the start of lesson {number}' },
    },
    es: {
      summary: 'Devolver tu clúster simulado al inicio de la lección; tu progreso se conserva',
      args: {},
      words: { title: 'Restablecer tu clúster', done: 'Tu clúster volvió al inicio de la lección {number}' },
    },
  },
  phrases: {
    en: ['(reset|restart) the lesson'],
    es: ['reiniciar la lección'],
    isChange: true,
  },
  examples: [{ say: 'learn reset', refuses: 'course-off' }],
  plan({ asker: { language }, say, services }) {
    const student = requireStudent(services)
    const lesson = findOpenLesson(student.progress()) ?? lessons[0]!
    return changeLab(say('title'), async () => {
      await openLesson(student, lesson)
      return {
        title: say('done', { number: lessonNumber(lesson) }),
        text: describeTask(lesson, language),
        actions: learnButtons(['check', 'hint', 'start'], language),
      }
    })
  },
})
