/**
 * The `ha policy` command, which shows or sets what HA does with a node's guests when the node is deliberately shut
 * down or rebooted:
 *
 * - `migrate` moves them to other nodes first.
 * - `failover` stops them, and recovers them elsewhere if the node stays offline.
 * - `freeze` stops them until the node returns.
 * - `conditional`, the Proxmox default, acts like `failover` for a shutdown and like `freeze` for a reboot.
 *
 * The policy applies to the whole cluster. workers/ha/ha-policy.ts sets it.
 */
import { z } from 'zod'
import { refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import { answer, defineCommand, planJob } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { interpolate } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Strings } from '../../src/core/ports.ts'
import { arg, onlyReadsWithout } from '../../src/core/values/args.ts'
import haPolicy from '../../workers/ha/ha-policy.ts'
import { examples, phrases, text } from './policy.text.ts'

const policies = ['conditional', 'freeze', 'failover', 'migrate'] as const

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  subjects: { changes: ['ha'] },
  permissions: [readPermissions.cluster, readPermissions.nodes],
  workers: [haPolicy],
  args: z.object({
    // Without `to`, the command only shows the policy, so it doesn't wait for other work.
    to: onlyReadsWithout(arg.choice(policies).optional()),
  }),
  positionals: ['to'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, strings, signal }) {
    const { ha } = strings
    const { shutdownPolicy: currentPolicy = 'conditional' } = await proxmox.clusterOptions({ signal })
    if (args.to === undefined) {
      return answer({
        title: translate('shows', { cluster, policy: currentPolicy }),
        text: `${translate('text')}\n${translate('set')}`,
        table: {
          columns: [ha.labels.policy, ha.labels.onShutdown, ha.labels.onReboot],
          rows: policies.map((policy) => [
            policy === currentPolicy ? `${policy} (${translate('current')})` : policy,
            ha.policies[policy].shutdown,
            describeReboot(policy, ha),
          ]),
        },
      })
    }

    const { to } = args
    const [entries, { nodes }] = await Promise.all([proxmox.haStatus({ signal }), proxmox.resources({ signal })])
    refuseWithoutQuorum({ entries }, cluster)
    if (to === currentPolicy)
      throw new UserError('ha-nothing-to-change', { what: `shutdown_policy ${currentPolicy}` }).withAlreadyDone()

    return planJob(haPolicy.job({ was: currentPolicy, to }), {
      title: translate('title', { policy: to }),
      running: translate('running', { policy: to }),
      node: pickClockNode({ nodes }),
      fields: [
        { name: ha.labels.policy, value: `${currentPolicy} → ${to}` },
        { name: ha.labels.onShutdown, value: ha.policies[to].shutdown },
        { name: ha.labels.onReboot, value: describeReboot(to, ha) },
      ],
      explain: {
        shell: [`pvesh set /cluster/options --ha shutdown_policy=${to}`],
        clicks: [interpolate(ha.clicks.options, { policy: to })],
      },
      state: { was: currentPolicy },
    })
  },
})

/** Describes what a policy does on a reboot. Except for `conditional`, the text compares this with a shutdown. */
function describeReboot(policy: keyof Strings['ha']['policies'], ha: Strings['ha']): string {
  return policy === 'conditional' ? ha.policies.conditional.reboot : ha.rebootComparedToShutdown[policy]
}
