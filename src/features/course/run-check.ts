import { Unavailable } from '../../core/errors.ts'
import { readFromNodes } from '../../core/guests/find.ts'
import { PveError } from '../../proxmox/errors.ts'
import type { NodeSwitches, Student } from './classroom/student.ts'
import type { Finding, Lesson, LessonFacts } from './lesson.ts'

const unreadable = {
  en: 'A node does not answer. If you have cut it, bring it back with `/pve learn restore`. Otherwise check again in a moment, or start over with `/pve learn reset`.',
  es: 'Un nodo no responde. Si lo cortaste, recupéralo con `/pve aprender reconectar`. Si no, comprueba de nuevo en un momento, o empieza otra vez con `/pve aprender reiniciar`.',
}

const timeoutMs = 8000

export const isDisconnected = ({ power, network }: NodeSwitches): boolean => power === 'off' || network === 'cut'

/** What is missing from a lesson's goal on the student's cluster. A cluster that does not answer is a finding too. */
export async function runCheck(
  lesson: Lesson,
  student: Student,
  services: LessonFacts['services'],
): Promise<Finding[]> {
  const signal = AbortSignal.timeout(timeoutMs)
  try {
    return await lesson.check(await readFacts(student, services, signal))
  } catch (error) {
    if (error instanceof Unavailable || error instanceof PveError || signal.aborted) return [unreadable]
    throw error
  }
}

/** Proxmox's list of resources is up to ten seconds old, and students check right after a change. So the nodes are asked. */
export async function readFacts(
  student: Student,
  services: LessonFacts['services'],
  signal: AbortSignal,
): Promise<LessonFacts> {
  const proxmox = student.cluster.proxmox()
  const avoid = student.cluster
    .nodes()
    .filter(isDisconnected)
    .map(({ name }) => name)

  const [resources, { members }] = await Promise.all([
    proxmox.resources({ signal, avoid }),
    proxmox.clusterStatus({ signal, avoid }),
  ])
  const onlineNodes = members.filter(({ name, online }) => online && !avoid.includes(name)).map(({ name }) => name)

  const currentByVmid = await readFromNodes(
    proxmox,
    resources.guests.filter(({ node }) => onlineNodes.includes(node)),
  )
  const guests = resources.guests.map((guest) => {
    const current = currentByVmid.get(guest.vmid)
    return { ...guest, name: current?.name || guest.name, status: current?.status ?? 'unknown' }
  })
  return { ...resources, guests, onlineNodes, progress: student.progress(), proxmox, services, signal }
}
