/**
 * Implements `vm show GUEST notes:true`, which shows a guest's Notes (the `description` in its Proxmox configuration).
 *
 * Users often keep passwords in Notes, so we treat them like a screenshot: they require the operator role, the reply is
 * private, and the stored chat message only holds a reference to an encrypted copy. The audit trail records who asked.
 */

import { jobMarker } from '../../cluster/guests/create/own-guest.ts'
import { withExpiry } from '../../cluster/guests/expiry/expiry.ts'
import { guestTitle, readGuest } from '../../cluster/guests/guest.ts'
import { answerPrivately, type Caller, type CommonPlanContext, type Plan, planAction } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import { type Action, commandButton } from '../../core/message.ts'
import { isRoleAtLeast } from '../../core/roles.ts'
import { referenceTo, toTextUrl } from '../../engine/messaging/private-pictures.ts'
import type { GuestConfig } from '../../proxmox/port.ts'

const texts = defineTexts({
  en: {
    button: 'Notes',
    title: 'Notes of {guest}',
    none: '{guest} has no notes',
    cut: 'This is their beginning. Proxmox has the rest.',
    expired: 'Quorum keeps notes for an hour. Press Notes again.',
    click: 'Select {guest}, then Summary → Notes',
  },
  es: {
    button: 'Notas',
    title: 'Notas de {guest}',
    none: '{guest} no tiene notas',
    cut: 'Este es el comienzo. El resto está en Proxmox.',
    expired: 'Quorum guarda las notas una hora. Presiona Notas otra vez.',
    click: 'Selecciona {guest}, luego Summary → Notes',
  },
})

const maxCharacters = 1500
/** Matches the line that Quorum adds to the Notes of a guest it has created, such as `Quorum job j-1`. */
const jobLine = new RegExp(`^${jobMarker('\\S+')}$`)

// Only known HTML element names count as tags, so that `<ana@example.com>` and most passwords stay intact.
const invisibleHtml = /<!--.*?-->|<(script|style)\b.*?<\/\1>/gis
const blockTag =
  /<\/?(?:blockquote|br|center|details|div|h[1-6]|hr|li|ol|p|pre|summary|table|tbody|thead|tr|ul)(?:\s[^<>]*)?\/?>/gi
const cellTag = /<\/?t[dh](?:\s[^<>]*)?>/gi
const inlineTag = /<\/?(?:a|b|code|em|font|i|iframe|img|kbd|s|small|span|strong|sub|sup|u)(?:\s[^<>]*)?\/?>/gi
const entities: Record<string, string> = { amp: '&', lt: '<', gt: '>', quot: '"', '#39': "'", nbsp: ' ' }

/**
 * Converts Notes to plain text. Removes HTML, control characters, empty lines and the lines that Quorum adds itself
 * (the expiry date and the job that created the guest).
 */
export function toPlainNotes(description: string | undefined): string {
  // Setting the expiry to `undefined` removes the `Quorum expiry: …` line.
  return withExpiry(description, undefined)
    .replace(invisibleHtml, '')
    .replace(blockTag, '\n')
    .replace(cellTag, ' ')
    .replace(inlineTag, '')
    .replace(/&(amp|lt|gt|quot|#39|nbsp);/g, (_, name: string) => entities[name]!)
    .split('\n')
    .map((line) => line.replace(/[\p{Cc}\p{Cf}\p{Noncharacter_Code_Point}]/gu, ' ').trim())
    .filter((line) => line !== '' && !jobLine.test(line))
    .join('\n')
}

export const mayReadNotes = ({ role }: Caller): boolean => isRoleAtLeast(role, 'operator')

/** Returns the Notes button, or an empty list if there are no notes or the user isn't allowed to read them. */
export function listNotesButton(vmid: number, config: GuestConfig | undefined, caller: Caller): Action[] {
  if (!mayReadNotes(caller) || toPlainNotes(config?.description) === '') return []
  return [commandButton(`vm show ${vmid} notes:true`, texts[caller.language].button)]
}

/**
 * Plans the private reply with the guest's Notes.
 * @throws UserError `not-allowed`, or any error from `readGuest`
 */
export async function planNotes(context: CommonPlanContext<{ guest: string }>): Promise<Plan> {
  const { args, proxmox, services, cluster, channel, path, caller, signal } = context
  if (!mayReadNotes(caller)) {
    const { none } = context.strings.common
    const who = services.access.joinNames(services.access.whoMay('operator', { cluster, channel })) || none
    throw new UserError('not-allowed', {
      command: `${path} notes:true`,
      needs: 'operator',
      have: caller.role ?? none,
      who,
    })
  }

  const { guest, config } = await readGuest(proxmox, args.guest, cluster, signal)
  const strings = texts[caller.language]
  const values = { guest: guestTitle(guest) }
  const characters = [...toPlainNotes(config.description)]
  if (characters.length === 0) return answerPrivately({ title: interpolate(strings.none, values) })

  const title = interpolate(strings.title, values)
  return planAction({
    title,
    fields: [],
    explain: { shell: [], clicks: [interpolate(strings.click, values)] },
    isPrivate: true,
    async act() {
      // Store the text in the encrypted store for screenshots. The message refers to it as if it were an image.
      const id = await services.screens.pictures.save({
        url: toTextUrl(characters.slice(0, maxCharacters).join('')),
        owner: caller.identity,
        // Use a different subject from the VM's screenshots, or `vm screen publish:` could post the notes publicly.
        subject: `notes of ${cluster}/${guest.vmid}`,
        takenAtMs: Date.now(),
      })
      // The `alt` text is what the user sees once the stored copy has expired.
      const card = { title, state: 'info', image: { alt: strings.expired, url: referenceTo(id) } } as const
      return characters.length > maxCharacters ? { ...card, text: strings.cut } : card
    },
  })
}
