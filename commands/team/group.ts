/** Defines the name and help text of the `team` command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['equipo'] },
  text: {
    en: { summary: 'Team: who may use Quorum, and with which role' },
    es: { summary: 'Equipo: quién puede usar Quorum y con qué rol' },
  },
})
