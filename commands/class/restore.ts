/**
 * The `class restore` command, which lets a teacher restore the power or network of the same node in the students'
 * simulated clusters. It undoes `class cut`.
 */
import { defineSwitchCommand } from '../../src/features/course/classroom/switch-command.ts'
import { examples, text } from './restore.text.ts'

export default defineSwitchCommand({
  verb: 'restore',
  opposite: 'cut',
  text,
  examples,
})
