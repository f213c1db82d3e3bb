/**
 * The `ha relocate` command, which asks HA to stop a guest and start it on another node. It is meant for guests that
 * can't migrate live.
 */
import { haMoveCommand } from '../../src/cluster/ha/ha-move-command.ts'
import { defineTexts } from '../../src/core/language.ts'
import haMove from '../../workers/ha/ha-move.ts'

export default haMoveCommand(haMove, {
  how: 'relocate',
  aliases: { es: ['reubicar'] },
  text: defineTexts({
    en: {
      summary: 'Stop a guest managed by HA and start it on another node',
      act: 'Relocate [an HA guest]',
      title: 'Relocate {guest} to {node}',
      running: 'Relocating {guest} to {node}',
      vm: 'It is stopped, then started on {node}. To migrate it without downtime: ha migrate',
      ct: 'It is stopped, then started on {node}.',
    },
    es: {
      summary: 'Detener un guest con HA e iniciarlo en otro nodo',
      act: 'Reubicar [un guest con HA]',
      title: 'Reubicar {guest} en {node}',
      running: 'Reubicando {guest} en {node}',
      vm: 'Se detiene y luego se inicia en {node}. Para migrar sin caída: ha migrate',
      ct: 'Se detiene y luego se inicia en {node}.',
    },
  }),
  phrases: {
    en: ['(|ha-manager) relocate {guest} {node}'],
    es: ['reubicar {guest} en {node}'],
  },
  examples: [
    { input: 'ha relocate ha1 pve2', plans: 'ha-move' },
    { input: 'ha relocate ha1 pve1', refuses: 'ha-already-there' },
    { input: 'ha relocate web1 pve2', refuses: 'ha-not-under' },
  ],
})
