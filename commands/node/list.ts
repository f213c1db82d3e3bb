/** The `node list` command, which lists the nodes with their votes, load and number of guests. */
import { z } from 'zod'
import { explainVotes, nodeTablePermissions, readNodeTable } from '../../src/cluster/nodes/node-table.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { isUp } from '../../src/core/evidence/node-liveness.ts'
import { examples, phrases, text } from './list.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: nodeTablePermissions,
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan(context) {
    const { cluster, translate, caller } = context
    const { table, nodes, voters, spares } = await readNodeTable(context)

    const onlineCount = nodes.filter(isUp).length
    return answer({
      title: translate('title', { cluster, online: onlineCount, count: nodes.length }),
      // Spare nodes are off on purpose, so they are no reason for a warning.
      state: onlineCount + spares.length === nodes.length ? 'info' : 'warning',
      fields: explainVotes(voters, caller.language),
      table,
    })
  },
})
