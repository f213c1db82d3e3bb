/**
 * The `ha migrate` command, which asks HA to migrate a guest to another node. A running VM migrates live, while a
 * container is restarted.
 *
 * Proxmox only queues the request for its HA manager, which may drop it without an error. So workers/ha/ha-move.ts
 * watches the guest and reports where it ends up.
 */
import { haMoveCommand } from '../../src/cluster/ha/ha-move-command.ts'
import { defineTexts } from '../../src/core/language.ts'
import haMove from '../../workers/ha/ha-move.ts'

export default haMoveCommand(haMove, {
  how: 'migrate',
  aliases: { es: ['migrar'] },
  text: defineTexts({
    en: {
      summary: 'Migrate a guest managed by HA to another node, live if it is a running VM',
      act: 'Migrate [an HA guest]',
      title: 'Migrate {guest} to {node}',
      running: 'Migrating {guest} to {node}',
      ct: 'Containers do not migrate live: it is stopped, then started on {node}.',
    },
    es: {
      summary: 'Migrar un guest con HA a otro nodo, en caliente si es una VM en ejecución',
      act: 'Migrar [un guest con HA]',
      title: 'Migrar {guest} a {node}',
      running: 'Migrando {guest} a {node}',
      ct: 'Los contenedores no migran en caliente: se detiene y luego se inicia en {node}.',
    },
  }),
  phrases: {
    en: ['ha-manager migrate {guest} {node}'],
    es: ['migrar {guest} con ha a {node}'],
  },
  examples: [
    { input: 'ha migrate ha1 pve2', plans: 'ha-move' },
    { input: 'ha migrate ha1 pve1', refuses: 'ha-already-there' },
    { input: 'ha migrate web1 pve2', refuses: 'ha-not-under' },
  ],
})
