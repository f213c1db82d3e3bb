/**
 * The `backup test screen` command, which shows the screenshot taken at the end of a guest's restore test (a trial boot
 * of its backup).
 *
 * It has the same restrictions as `vm screen`: operators can use it within their pools, and only the requester sees the
 * image. It is implemented as an action instead of a plain answer, so that the audit trail records who looked.
 */
import { z } from 'zod'
import { vmidOf } from '../../../src/cluster/backups/backups.ts'
import { readGuestBackups } from '../../../src/cluster/backups/ownership.ts'
import { guestTitle } from '../../../src/cluster/guests/guest.ts'
import { cellToField } from '../../../src/core/cards/marks.ts'
import { defineCommand, planAction } from '../../../src/core/command.ts'
import { readResources } from '../../../src/core/guests/find.ts'
import { bestEffort } from '../../../src/core/observed.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { timestampMarkup } from '../../../src/core/time.ts'
import { arg } from '../../../src/core/values/args.ts'
import { readOwnTests } from '../../../src/features/restore-tests/history.ts'
import { screenRetentionDays } from '../../../src/features/restore-tests/store.ts'
import { datedResultCell, restoreTestTexts } from '../../../src/features/restore-tests/texts.ts'
import { toPrivateImage } from '../../../src/features/screen/screen-card.ts'
import { examples, phrases, text } from './screen.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'reads',
  pools: ['guest'],
  permissions: [readPermissions.guests, readPermissions.nodes],
  args: z.object({ guest: arg.guest() }),
  positionals: ['guest'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, cluster, strings, services, caller, translate, userError, signal } = context
    const { store } = services.restoreTests
    const resources = await readResources(proxmox, signal)
    const vmid = vmidOf(resources, args.guest, cluster)
    const [history, screen] = await Promise.all([store.history(cluster, vmid), store.screen(cluster, vmid)])

    // Hide tests of an earlier guest with this VMID from users limited to pools, as it may have been in another pool.
    const visibleTests = caller.pools ? (await readOwnTests(proxmox, resources, [history])).get(vmid) : history.tests
    const test = visibleTests?.find(({ id }) => id === screen?.testId)
    if (!screen || !test) {
      const list = await bestEffort(readGuestBackups(context, resources, vmid), 'it only chooses the next step')
      const nextStep = list?.backups.length ? `backup verify ${args.guest}` : `backup list ${args.guest}`
      throw userError('no-test-screen', { guest: args.guest, days: screenRetentionDays, nextStep })
    }

    const title = translate('title', { guest: guestTitle(test) })
    const fields = [
      cellToField(restoreTestTexts[caller.language].result, datedResultCell(test, caller)),
      {
        name: strings.guests.backup,
        value: timestampMarkup(test.backupAtSeconds * 1000, caller),
      },
    ]
    return planAction({
      title,
      fields: [],
      explain: { shell: [], clicks: [] },
      async act() {
        const picture = { png: screen.png, alt: title, takenAtMs: test.atSeconds * 1000 }
        return { title, state: 'info', fields, image: await toPrivateImage({ services, caller }, picture) }
      },
    })
  },
})
