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
import { screenErrors } from '../../src/features/screen/errors.ts'
import {
  listConsoleClicks,
  readVmWithScreen,
  screenTexts,
  visitAndShow,
} from '../../src/features/screen/screen-card.ts'

export default defineCommand({
  also: ['ct'],
  aliases: { en: ['screenshot'], es: ['pantalla'] },
  role: 'operator',
  // Looking changes nothing, but a screen can show secrets, which is why viewers can't use this.
  risk: 'reads',
  pools: ['guest'],
  permissions: [readPermissions.guests, readPermissions.nodes],
  args: z.object({ guest: arg.guest(), publish: arg.word().optional() }),
  positionals: ['guest'],
  // Only the Share button knows a picture's ID, so don't ask for it in the form.
  dependentArguments: () => ({ required: [], hidden: ['publish'] }),
  text: {
    en: {
      summary: "See a picture of a VM's screen, in private",
      act: 'See the screen of [a VM]',
      args: { guest: 'Name or VMID', publish: 'The picture to show to the channel; the button Share fills it in' },
      strings: { share: 'Share the screen of {guest}', taken: 'Taken' },
      errors: {
        ...screenErrors.en,
        'no-such-picture': {
          says: 'You have no such picture of VM {vmid}. Quorum keeps one for an hour. Take a new one, then press Share.',
          hint: 'vm screen {vmid}',
          button: 'Screen',
        },
      },
    },
    es: {
      summary: 'Ver en privado una imagen de la pantalla de una VM',
      act: 'Ver pantalla de [una VM]',
      args: { guest: 'Nombre o VMID', publish: 'La imagen que verá el canal; el botón Compartir la indica' },
      strings: { share: 'Compartir la pantalla de {guest}', taken: 'Tomada' },
      errors: {
        ...screenErrors.es,
        'no-such-picture': {
          says: 'No tienes esa imagen de la VM {vmid}. Quorum la guarda una hora. Toma otra y presiona Compartir.',
          hint: 'vm screen {vmid}',
          button: 'Pantalla',
        },
      },
    },
  },
  phrases: {
    en: [
      '(|show|see|take a) (screen|screenshot|picture) of {guest}',
      'what is on the screen of {guest}?',
      'did {guest} boot?',
    ],
    es: [
      '(|ver|mostrar) la pantalla de {guest}',
      '(captura|pantallazo) de {guest}',
      'captura de pantalla de {guest}',
      'qué (hay|sale) en la pantalla de {guest}?',
    ],
  },
  examples: [
    { input: 'vm screen web1', answers: true },
    { input: 'vm screen db1', refuses: 'screen-stopped' },
  ],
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
