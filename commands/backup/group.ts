/** Defines the name and help text of the `backup` command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['respaldo'] },
  text: {
    en: { summary: 'Backups of VMs and containers' },
    es: { summary: 'Respaldos de VM y contenedores' },
  },
})
