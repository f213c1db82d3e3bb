/**
 * The `ha migrate` command, which asks HA to migrate a guest to another node. A running VM migrates live, while a
 * container is restarted.
 *
 * Proxmox only queues the request for its HA manager, which may drop it without an error. So workers/ha/ha-move.ts
 * watches the guest and reports where it ends up.
 */
import { haMoveCommand } from '../../src/cluster/ha/ha-move-command.ts'
import haMove from '../../workers/ha/ha-move.ts'
import { examples, phrases, text } from './migrate.text.ts'

export default haMoveCommand(haMove, {
  how: 'migrate',
  text,
  phrases,
  examples,
})
