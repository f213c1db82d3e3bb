/** Defines the name and help text of the `ha` (high availability) command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  text: {
    en: { summary: 'High availability: restart VMs on another node when theirs fails' },
    es: { summary: 'Alta disponibilidad: reiniciar las VM en otro nodo cuando falla el suyo' },
  },
})
