/**
 * Defines the name and help text of the `drill` command group. A drill makes a node fail on purpose to measure how HA
 * recovers its guests.
 */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['simulacro'] },
  text: {
    en: { summary: 'Drills: shut down a node on purpose and measure how its VMs recover' },
    es: { summary: 'Simulacros: apagar un nodo a propósito y medir cómo se recuperan sus VM' },
  },
})
