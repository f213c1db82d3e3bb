/** Defines the name and help text of the `audit` command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['auditoría'] },
  text: {
    en: { summary: 'Audit trail: who requested, approved and did what' },
    es: { summary: 'Auditoría: quién solicitó, aprobó e hizo qué' },
  },
})
