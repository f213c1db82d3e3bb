/**
 * Writes the advice of `why` for a stranded guest: the steps, in order, after which it runs again.
 *
 * Proxmox has no API that moves a configuration without its disks, so that step is a line for a shell. HA has to be
 * disabled for the guest meanwhile, because the manager only accepts a new location for a guest that is stopped.
 */
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { kindOfSid, vmidOfSid } from '../../guests/ha-state.ts'
import { type MissingStorage, moveConfigLine, type Stranding } from '../../guests/stranded/stranded.ts'
import { findAppliedAffinity, preferredNodes } from '../affinity.ts'
import { restrictToNodesLine } from '../failover/restricted-group.ts'
import { findHaEntry, type WhyFacts } from './why-facts.ts'

const texts = defineTexts({
  en: {
    eject: 'Eject the image:',
    enable: 'Enable the storage:',
    allow: 'If {node} can reach {storage}, allow the storage there:',
    otherwise: 'Otherwise',
    moveBack: 'Move its configuration to {home}, which has the disk:',
    chooseCopy:
      '{homes} have a copy of the disk. Put the node on which it last ran in place of NODE: the other copies lack its latest data.',
    mayBeNewer: 'If it last ran on {unread}, bring that node back instead: the copy on {homes} lacks its latest data.',
    shell: 'In a root shell on any node: `{line}`',
    awaitNode: 'The disk may be on {unread}, which cannot be read now. Bring that back, then ask again.',
    restore: 'No node has the disk. Restore the guest from a backup:',
  },
  es: {
    eject: 'Expulsa la imagen:',
    enable: 'Activa el almacenamiento:',
    allow: 'Si {node} llega a {storage}, permite ahí el almacenamiento:',
    otherwise: 'Si no',
    moveBack: 'Mueve su configuración a {home}, que tiene el disco:',
    chooseCopy:
      '{homes} tienen una copia del disco. Pon en lugar de NODE el nodo donde se ejecutó por última vez: a las otras copias les faltan sus últimos datos.',
    mayBeNewer:
      'Si se ejecutó por última vez en {unread}, mejor recupera ese nodo: a la copia de {homes} le faltan sus últimos datos.',
    shell: 'En una shell de root de cualquier nodo: `{line}`',
    awaitNode: 'El disco puede estar en {unread}, que ahora no se puede leer. Recupéralo y pregunta otra vez.',
    restore: 'Ningún nodo tiene el disco. Restaura el guest de un respaldo:',
  },
})

const inChat = (line: string): string => `\`/pve ${line}\``

/** Returns the lines of the advice, and those of an alternative if the first one may be impossible. */
export function describeStrandedSteps(
  facts: WhyFacts,
  stranding: Stranding,
  language: Language,
): { steps: string; alternative?: { name: string; value: string } } {
  const moveSteps = listMoveSteps(facts, stranding, language).join('\n')
  const canStay = stranding.lacks === 'storage' && (stranding.section.shared || stranding.section.disabled)
  if (stranding.lacks === 'volume' || !(canStay || stranding.isCdrom)) return { steps: moveSteps }

  const steps = listStaySteps(facts, stranding, language).join('\n')
  const isAlwaysPossible = stranding.isCdrom || stranding.section.disabled
  return isAlwaysPossible ? { steps } : { steps, alternative: { name: texts[language].otherwise, value: moveSteps } }
}

/** Lists the steps that let the guest start on its current node. */
function listStaySteps(
  facts: WhyFacts,
  { key, storage, section, isCdrom }: MissingStorage,
  language: Language,
): string[] {
  const localized = texts[language]
  const { node } = facts.guest!
  const start = listStartLines(facts).map(inChat)
  if (isCdrom) return [localized.eject, inChat(`vm cdrom ${vmidOfSid(facts.sid)} eject drive:${key}`), ...start]

  const settings: string[] = []
  if (section.disabled) settings.push('disabled:false')
  if (section.nodes && !section.nodes.includes(node))
    settings.push(`nodes:${[...section.nodes, node].sort().join(',')}`)
  const intro = section.disabled ? localized.enable : interpolate(localized.allow, { node, storage })
  return [intro, inChat(`storage update ${storage} ${settings.join(' ')}`), ...start]
}

/** Lists the commands that start the guest once it can start. None are needed while HA is still trying. */
function listStartLines(facts: WhyFacts): string[] {
  const [type, vmid] = facts.sid.split(':')
  const entry = findManagedEntry(facts)
  if (!entry) return [`${type} start ${vmid}`]
  if (entry.crmState === 'error') return [...listDisableLines(facts), `ha set ${vmid} state:started`]
  return entry.requestState === 'started' ? [] : [`ha set ${vmid} state:started`]
}

function listDisableLines(facts: WhyFacts): string[] {
  const entry = findManagedEntry(facts)
  return entry && entry.requestState !== 'disabled' ? [`ha set ${vmidOfSid(facts.sid)} state:disabled`] : []
}

function findManagedEntry(facts: WhyFacts) {
  const entry = findHaEntry(facts)
  return entry?.requestState === 'ignored' ? undefined : entry
}

/** Lists the steps that take the guest's configuration to a node that has its disk. */
function listMoveSteps(facts: WhyFacts, stranding: Stranding, language: Language): string[] {
  const localized = texts[language]
  const { homes, unreadNodes } = stranding
  const [type, vmid] = facts.sid.split(':')
  const values = { homes: homes.join(', '), unread: unreadNodes.join(', ') }
  if (homes.length === 0 && unreadNodes.length > 0)
    return [interpolate(localized.awaitNode, values), ...unreadNodes.map((node) => inChat(`why ${node}`))]
  if (homes.length === 0) return [localized.restore, inChat(`backup list ${vmid}`)]

  // Any node will do for a shared disk. The copies of a local disk differ, and only the user knows which is newest.
  const isShared = stranding.lacks === 'storage' && stranding.section.shared
  const isAmbiguous = homes.length > 1 && (!isShared || stranding.mayBeReplica)
  const home = isAmbiguous ? 'NODE' : (preferredNodes(facts.affinities, facts.sid, homes)[0] ?? homes[0]!)
  const steps = [isAmbiguous ? interpolate(localized.chooseCopy, values) : interpolate(localized.moveBack, { home })]
  if (stranding.mayBeReplica && unreadNodes.length > 0) steps.push(interpolate(localized.mayBeNewer, values))

  const line = moveConfigLine({ kind: kindOfSid(facts.sid), vmid: Number(vmid) }, facts.guest!.node, home)
  steps.push(...listDisableLines(facts).map(inChat), interpolate(localized.shell, { line }))
  if (!findManagedEntry(facts)) return [...steps, inChat(`${type} start ${vmid}`)]

  // If its group prefers another node, HA would try to move the guest there instead of starting it.
  const upNodes = facts.nodes.filter(({ online }) => online).map(({ name }) => name)
  const wantedNodes = preferredNodes(facts.affinities, facts.sid, upNodes)
  const mayLeave = findAppliedAffinity(facts.affinities, facts.sid) && !wantedNodes.some((node) => homes.includes(node))
  if (mayLeave) steps.push(inChat(restrictToNodesLine(facts.affinities, Number(vmid), homes)))
  return [...steps, inChat(`ha set ${vmid} state:started`)]
}
