/**
 * The `ha relocate` command, which asks HA to stop a guest and start it on another node. It is meant for guests that
 * can't migrate live.
 */
import { haMoveCommand } from '../../src/cluster/ha/ha-move-command.ts'
import haMove from '../../workers/ha/ha-move.ts'
import { examples, phrases, text } from './relocate.text.ts'

export default haMoveCommand(haMove, {
  how: 'relocate',
  text,
  phrases,
  examples,
})
