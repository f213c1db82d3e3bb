/** Defines the name and help text of the `class` command group, which holds the commands for teachers. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['clase'] },
  text: {
    en: { summary: 'For teachers: progress, grades, chats, and messages and failures for the whole class' },
    es: { summary: 'Para docentes: progreso, notas, chats, y mensajes y fallas para toda la clase' },
  },
})
