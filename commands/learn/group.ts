/** Defines the name and help text of the `learn` command group, which holds the commands for students of the course. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { en: ['course', 'lesson'], es: ['aprender', 'curso', 'lección'] },
  text: {
    en: { summary: 'A course for beginners, on a simulated cluster of your own' },
    es: { summary: 'Un curso para principiantes, en tu propio clúster simulado' },
  },
})
