/**
 * The `ha disarm` command, which suspends HA in the whole cluster, typically for work on the network.
 *
 * A node that runs HA guests resets itself after 60 seconds without quorum, so that the other nodes can safely take
 * over its guests. This is called fencing, and restarting a switch can trigger it on every node. Disarming turns off
 * both fencing and recovery until `ha arm`.
 *
 * Proxmox only queues the request, so workers/ha/ha-arm.ts waits for the new state.
 */
import { z } from 'zod'
import { refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import haArm from '../../workers/ha/ha-arm.ts'
import { examples, phrases, text } from './disarm.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['ha'] },
  permissions: [readPermissions.cluster, readPermissions.nodes],
  workers: [haArm],
  args: z.object({ mode: arg.choice(['freeze', 'ignore']).prefault('freeze') }),
  positionals: ['mode'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, strings, signal, userError }) {
    const { ha, common: commonStrings } = strings
    const [entries, { nodes }] = await Promise.all([proxmox.haStatus({ signal }), proxmox.resources({ signal })])
    refuseWithoutQuorum({ entries }, cluster)

    // Only versions that can disarm HA have a `fencing` entry in their status, so this doubles as the version check.
    const fencing = entries.find(({ type }) => type === 'fencing')
    if (!fencing) throw userError('cannot-disarm')
    const state = fencing.armedState ?? ''
    // The state is `disarming` or `disarmed`. In a pasted block of commands, that counts as success if the mode
    // matches.
    if (state.startsWith('disarm')) {
      const refusal = userError('is-disarmed', { mode: fencing.resourceMode ?? '' })
      throw fencing.resourceMode === args.mode ? refusal.withAlreadyDone() : refusal
    }

    const sids = entries.filter(({ type }) => type === 'service').map(({ sid = '' }) => sid)
    const { mode } = args
    return planJob(haArm.job({ to: 'disarmed', mode }), {
      title: translate('title', { mode }),
      running: translate('running', { mode }),
      node: pickClockNode({ nodes }),
      fields: [
        { name: ha.labels.ha, value: `${state} → disarmed (${mode})` },
        { name: translate('what'), value: sids.join(', ') || commonStrings.none },
      ],
      warnings: [translate('means'), mode === 'freeze' ? translate('freeze') : translate('ignore')],
      explain: { shell: [`ha-manager crm-command disarm-ha ${mode}`], clicks: [ha.clicks.noClicks] },
      state: { state, sids },
    })
  },
})
