/** Defines the name and help text of the `ceph` command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  text: {
    en: { summary: 'Ceph: shared storage on the disks of the nodes' },
    es: { summary: 'Ceph: almacenamiento compartido en los discos de los nodos' },
  },
})
