/**
 * The `learn restore` command, which undoes `learn cut`. It restores the power, network and pulled disk of one node in
 * the student's simulated cluster, or of all nodes.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { findAnyNode } from '../../src/core/guests/find.ts'
import { arg } from '../../src/core/values/args.ts'
import { byWorker } from '../../src/core/work/own-work.ts'
import { practiceCluster } from '../../src/features/course/classroom/student.ts'
import { changeLab } from '../../src/features/course/plans.ts'
import { requireStudent } from '../../src/features/course/progress.ts'
import { isDisconnected } from '../../src/features/course/run-check.ts'
import { examples, phrases, text } from './restore.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  alsoNeeds: ['click-after-sentence'],
  scope: 'no-cluster',
  args: z.object({ node: arg.node().optional() }),
  positionals: ['node'],
  text,
  phrases,
  examples,
  async plan({ args, translate, services }) {
    const { cluster } = requireStudent(services)
    const selectedNodes =
      args.node === undefined ? cluster.nodes() : [findAnyNode(cluster.nodes(), args.node, practiceCluster)]

    // If `ceph osd replace` is running on one of these nodes, it needs a new disk rather than the old one. Insert one,
    // unless a node's power or network has to be restored first.
    const jobs = await services.work.listUnfinished(practiceCluster, byWorker('ceph-osd-replace'))
    const node = jobs.find((job) => selectedNodes.some((selected) => selected.name === job.node))?.node
    if (node !== undefined && !selectedNodes.some(isDisconnected)) {
      const title = translate('inserted', { node })
      return changeLab(title, async () => {
        await cluster.change({ kind: 'insert-disk', node })
        return { title, state: 'ok', text: translate('goesOn') }
      })
    }

    const nodes = selectedNodes.filter((node) => isDisconnected(node) || node.hasPulledDisk).map(({ name }) => name)
    if (nodes.length === 0)
      return answer({ title: translate('nothing', { nodes: selectedNodes.map(({ name }) => name).join(', ') }) })

    const title = translate('title', { nodes: nodes.join(', ') })
    return changeLab(title, async () => {
      for (const node of nodes) {
        await cluster.change({ kind: 'restore-disk', node })
        await cluster.change({ kind: 'restore-network', node })
        await cluster.change({ kind: 'restore-power', node })
      }
      return { title, state: 'ok', text: translate('watch') }
    })
  },
})
