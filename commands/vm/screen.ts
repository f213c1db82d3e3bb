/**
 * The `vm screen` command, which privately shows the user a screenshot of a VM.
 *
 * A screen can show anything, so others only see it if the user clicks "Share". That button runs this command again
 * with `publish:ID`, which posts the exact picture that the user looked at instead of taking a new one.
 */
import { z } from 'zod'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { findGuest, readResources } from '../../src/core/guests/find.ts'
import { interpolate } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { subjectOf } from '../../src/features/screen/console-visit.ts'
import {
  listConsoleClicks,
  readVmWithScreen,
  screenTexts,
  visitAndShow,
} from '../../src/features/screen/screen-card.ts'
import { examples, phrases, text } from './screen.text.ts'

export default defineCommand({
  role: 'operator',
  // Looking changes nothing, but a screen can show secrets, which is why viewers can't use this.
  risk: 'reads',
  pools: ['guest'],
  permissions: [readPermissions.guests, readPermissions.nodes],
  args: z.object({ guest: arg.guest(), publish: arg.word().optional() }),
  positionals: ['guest'],
  // Only the Share button knows a picture's ID, so don't ask for it in the form.
  dependentArguments: () => ({ required: [], hidden: ['publish'] }),
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, services, cluster, caller, signal, translate, userError } = context
    const describeScreen = (guest: string): string => interpolate(screenTexts[caller.language].title, { guest })

    if (args.publish === undefined) {
      const facts = await readVmWithScreen(context)
      return planAction({
        title: describeScreen(guestTitle(facts.guest)),
        fields: [],
        explain: { shell: [], clicks: listConsoleClicks(context, facts) },
        // A worker takes the screenshot. `id` identifies this request.
        act: (id) => visitAndShow(context, facts, { id }),
      })
    }

    const guest = findGuest((await readResources(proxmox, signal)).guests, args.guest, cluster)
    // Users can only share their own pictures, and only as a picture of the same guest.
    const picture = await services.screens.pictures.find(args.publish)
    if (picture?.owner !== caller.identity || picture.subject !== subjectOf(cluster, guest)) {
      throw userError('no-such-picture', { vmid: guest.vmid })
    }

    const title = describeScreen(guestTitle(guest))
    const fields = [{ name: translate('taken'), value: timestampMarkup(picture.takenAtMs, caller) }]
    return planAction({
      title: translate('share', { guest: guestTitle(guest) }),
      fields,
      explain: { shell: [], clicks: [] },
      // Sharing is more than reading, so the channel sees the result.
      risk: 'changes',
      act: async () => ({ title, state: 'info', fields, image: { alt: title, url: picture.url } }),
    })
  },
})
