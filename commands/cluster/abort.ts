/**
 * The `cluster abort` command, which cancels the automatic shutdown of the cluster during a power cut.
 *
 * When the UPS battery runs low, Quorum starts a countdown and posts a message with an "Abort" button. This command
 * does the same as that button. The countdown only exists in Quorum, so aborting it needs no Proxmox request and no
 * job.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { examples, phrases, text } from './abort.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ cluster, channel, caller, translate, services, userError }) {
    const { upsCountdowns } = services
    // The start time identifies the current outage. It is `undefined` unless an ongoing outage has led to a countdown.
    const beganAtMs = await upsCountdowns.findOutage(cluster)
    if (beganAtMs === undefined) throw userError('no-countdown')

    return planAction({
      title: translate('title', { cluster }),
      fields: [],
      explain: { shell: [], clicks: [translate('click')] },
      act: () => upsCountdowns.abort({ cluster, beganAtMs, who: caller.identity, target: channel }, caller.language),
    })
  },
})
