/** Defines the name and help text of the `cluster` command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  text: {
    en: { summary: 'Create a cluster, add nodes, remove nodes' },
    es: { summary: 'Crear un clúster, agregar nodos, quitar nodos' },
  },
})
