/**
 * Saves a final screenshot of the temporary VM in a restore test. It helps a user see why a backup doesn't boot, but
 * never affects the test result.
 *
 * A screen can show anything, including secrets. So the screenshot goes straight into the encrypted store, and chat
 * messages only have a button to request it.
 */
import { UserError } from '../../core/errors.ts'
import { defineTexts, type Language } from '../../core/language.ts'
import { type Action, commandButton } from '../../core/message.ts'
import type { RunServices } from '../../core/worker.ts'
import type { GuestRef } from '../../proxmox/port.ts'
import { requireDisplay, takeScreenshot } from '../screen/screenshot.ts'
import type { JobContext, RestoreTest } from './restore-tests.ts'

const texts = defineTexts({
  en: {
    'screen-container': 'none: a container has no screen',
    'screen-serial': 'none: the VM has a serial terminal in place of a display',
    'screen-none': 'none: the VM has no display',
    'screen-privilege': 'none: the acting token lacks VM.Console',
    'screen-failed': 'none: the console sent no picture',
  },
  es: {
    'screen-container': 'no hay: un contenedor no tiene pantalla',
    'screen-serial': 'no hay: la VM tiene una terminal serie en lugar de una pantalla',
    'screen-none': 'no hay: la VM no tiene pantalla',
    'screen-privilege': 'no hay: al token de acción le falta VM.Console',
    'screen-failed': 'no hay: la consola no envió ninguna imagen',
  },
})

/** Takes and stores the screenshot. Returns `saved`, or an error code that says why there is no screenshot. */
export async function saveScreen(
  { proxmox, job, signal, restoreTests }: JobContext & Pick<RunServices, 'restoreTests'>,
  copy: GuestRef,
  test: RestoreTest,
): Promise<string> {
  let png: Buffer
  try {
    await requireDisplay(proxmox, copy, signal)
    png = (await takeScreenshot(proxmox, copy, signal)).png
  } catch (error) {
    signal.throwIfAborted()
    return error instanceof UserError ? error.code : 'screen-failed'
  }

  await restoreTests.store.saveScreen(job.cluster, test, png)
  return 'saved'
}

/** Explains why a test has no screenshot. Returns `undefined` if it has one or the guest was never started. */
export function describeMissingScreen({ screen }: RestoreTest, language: Language): string | undefined {
  if (screen === undefined || screen === 'saved') return undefined
  return texts[language][Object.hasOwn(texts.en, screen) ? (screen as keyof typeof texts.en) : 'screen-failed']
}

export const screenButton = ({ vmid }: RestoreTest, label: string): Action =>
  commandButton(`backup test screen ${vmid}`, label)
