/**
 * The `learn cut` command, which injects a hardware fault into the student's own simulated cluster, so that they can
 * watch how Proxmox reacts. It changes the simulator directly, because no Proxmox API can pull a cable. `learn restore`
 * undoes it.
 */
import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { findAnyNode } from '../../src/core/guests/find.ts'
import { commandButton } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'
import { practiceCluster } from '../../src/features/course/classroom/student.ts'
import { changeLab } from '../../src/features/course/plans.ts'
import { requireStudent } from '../../src/features/course/progress.ts'
import { examples, phrases, text } from './cut.text.ts'

export default defineCommand({
  // Needs no role or confirmation, because the fault is only simulated.
  role: 'anyone',
  risk: 'reads',
  alsoNeeds: ['click-after-sentence'],
  scope: 'no-cluster',
  args: z.object({ node: arg.node(), what: arg.choice(['power', 'network', 'disk']).prefault('power') }),
  positionals: ['node', 'what'],
  text,
  phrases,
  examples,
  plan({ args, translate, services }) {
    const { cluster } = requireStudent(services)
    const node = findAnyNode(cluster.nodes(), args.node, practiceCluster).name
    return changeLab(translate(`will-${args.what}`, { node }), async () => {
      await cluster.change({ kind: `cut-${args.what}`, node })
      return {
        title: translate(args.what, { node }),
        state: 'ok',
        text: translate('watch', { node }),
        actions: [commandButton(`learn restore ${node}`, translate('restore', { node }))],
      }
    })
  },
})
