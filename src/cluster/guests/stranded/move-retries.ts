/**
 * Lets a job notice that HA is failing to move a guest, so that it stops waiting and says why.
 *
 * HA repeats a failed move every ten seconds, forever. If Proxmox refuses the migration before it starts a task, as it
 * does for a missing storage or a lock, the HA state stays `migrate` and the task list shows nothing. The only sign is
 * that the manager gives each attempt a new ID.
 */
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { ManagerStatus, Proxmox } from '../../../proxmox/port.ts'
import { kindOfSid, vmidOfSid } from '../ha-state.ts'
import { readMissingStorage } from './stranded.ts'

const texts = defineTexts({
  en: {
    fails: 'HA keeps failing to migrate {name}, which is still on {node}.',
    stranded: 'It cannot start on {node} or leave it, because that node lacks the storage {storage}.',
  },
  es: {
    fails: 'HA falla una y otra vez al migrar {name}, que sigue en {node}.',
    stranded: 'No puede iniciar en {node} ni salir de ahí, porque ese nodo no tiene el almacenamiento {storage}.',
  },
})

type Service = ManagerStatus['services'][string]

/** Compares successive readings of the HA manager's status. Use one instance for each wait. */
export class MoveRetries {
  readonly #firstAttempts = new Map<string, Service>()

  /** Returns whether HA has begun the same move again since an earlier call, which means that it failed. */
  isRetrying(sid: string, manager: Pick<ManagerStatus, 'services'> | undefined): boolean {
    const attempt = manager?.services[sid]
    if (attempt?.moveId === undefined) return false

    const first = this.#firstAttempts.get(sid)
    if (first && first.node === attempt.node && first.target === attempt.target) return first.moveId !== attempt.moveId

    this.#firstAttempts.set(sid, attempt)
    return false
  }
}

/** Says that HA fails to move the guest, and adds the cause if the guest is stranded. */
export async function describeFailingMove(
  proxmox: Proxmox,
  { sid, name, node }: { sid: string; name: string; node: string },
  language: Language,
): Promise<string> {
  const guest = { kind: kindOfSid(sid), vmid: vmidOfSid(sid), node }
  const missing = await bestEffort(
    readMissingStorage(proxmox, guest, proxmox.pace.signal('plan')),
    'it only adds the cause',
  )

  const fails = interpolate(texts[language].fails, { name, node })
  return missing ? `${fails} ${interpolate(texts[language].stranded, { node, storage: missing.storage })}` : fails
}
