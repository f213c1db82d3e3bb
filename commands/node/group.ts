/** Defines the name and help text of the `node` command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { en: ['host'], es: ['nodo'] },
  text: {
    en: { summary: 'Nodes: the servers of the cluster' },
    es: { summary: 'Nodos: los servidores del clúster' },
  },
})
