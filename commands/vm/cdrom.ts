import { z } from 'zod'
import type { CdromDrive } from '../../src/cluster/guests/config/drives.ts'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { isDriversIso } from '../../src/cluster/guests/create/presets.ts'
import { decidedOn, guestTitle, readGuest, refuseLocked } from '../../src/cluster/guests/guest.ts'
import { findStartBlockers, isLocalStorage } from '../../src/cluster/ha/prediction/start-blockers.ts'
import { readStartFacts } from '../../src/cluster/ha/prediction/start-facts.ts'
import { bootOrderWith, freePlace, isMissingFromBootOrder, noDisc } from '../../src/cluster/storage/cdrom.ts'
import { findIso, isIsoNamed, isosOn } from '../../src/cluster/storage/iso.ts'
import { arg } from '../../src/core/args.ts'
import { answer, defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { optionalField } from '../../src/core/message.ts'
import { reads } from '../../src/core/needs.ts'
import { shellOptions } from '../../src/core/shell.ts'
import vmCdrom from '../../workers/guests/vm-cdrom.ts'

/** Ejects the disc from the CD-ROM drive of a VM, or inserts an ISO image. The VM may be running. */
export default defineCommand({
  role: 'operator',
  risk: 'changes',
  pools: ['guest'],
  needs: [reads.guests, reads.nodes, reads.storages],
  args: z.object({ guest: arg.guest(), disc: arg.iso(), drive: arg.text().optional() }),
  positionals: ['guest', 'disc'],
  text: {
    en: {
      summary: 'Eject the disc from the CD-ROM drive of a VM, or insert an ISO image',
      args: {
        guest: 'Name or VMID',
        disc: 'eject, or the file name of an ISO image',
        drive: 'The drive, such as ide2, if the VM has several',
      },
      words: {
        ejectTitle: 'Eject the disc of {guest}',
        ejecting: 'Ejecting the disc of {guest}',
        insertTitle: 'Insert {disc} into {guest}',
        inserting: 'Inserting {disc} into {guest}',
        drive: 'CD-ROM {drive}',
        empty: 'empty',
        bootOrder: 'New boot order',
        noDrive: 'no drive',
        emptyAlready: 'The drive of {guest} is already empty',
        thereAlready: '{disc} is already in the drive of {guest}',
        inUse: 'The VM is running. If its system is reading from the disc, that fails.',
        afterStart: 'The VM has no CD-ROM drive yet. A running VM gets the new one with its next start.',
        onlyHere:
          'Only {node} has storage {storage}: with this disc inserted, the VM cannot start on another node. To eject it later: vm cdrom {vmid} eject',
        notAll:
          '{nodes} cannot reach storage {storage}: with this disc inserted, the VM cannot start there. To eject it later: vm cdrom {vmid} eject',
        clickSelect: 'Select {vmid} ({name}) under node {node} in the tree on the left, then "Hardware"',
        clickEject: 'Double-click "CD/DVD Drive ({drive})", choose "Do not use any media", click "OK"',
        clickInsert: 'Double-click "CD/DVD Drive ({drive})", choose "Use CD/DVD disc image file (iso)": {disc}; "OK"',
        clickAdd: 'Click "Add", then "CD/DVD Drive": {drive}, ISO image {disc}; "Add"',
      },
      refusals: {
        'is-container': { says: '{name} is a container, and containers have no CD-ROM drive.', hint: 'ct show {vmid}' },
        'no-drive': { says: '{name} has no CD-ROM drive.', hint: 'vm show {vmid}' },
        'unknown-drive': {
          says: '{name} has no CD-ROM drive {given}. It has: {drives}.',
          hint: 'vm cdrom {vmid} {disc} drive:{first}',
        },
        'which-drive': {
          says: '{name} has several CD-ROM drives: {drives}.',
          hint: 'vm cdrom {vmid} {disc} drive:{first}',
        },
        'no-place': { says: '{name} has no CD-ROM drive and no free slot for one.', hint: 'vm show {vmid}' },
      },
    },
    es: {
      summary: 'Expulsar el disco del CD-ROM de una VM, o insertar una imagen ISO',
      args: {
        guest: 'Nombre o VMID',
        disc: 'eject, o el nombre de archivo de una imagen ISO',
        drive: 'La unidad, como ide2, si la VM tiene varias',
      },
      words: {
        ejectTitle: 'Expulsar el disco de {guest}',
        ejecting: 'Expulsando el disco de {guest}',
        insertTitle: 'Insertar {disc} en {guest}',
        inserting: 'Insertando {disc} en {guest}',
        drive: 'CD-ROM {drive}',
        empty: 'vacía',
        bootOrder: 'Nuevo orden de arranque',
        noDrive: 'sin unidad',
        emptyAlready: 'La unidad de {guest} ya está vacía',
        thereAlready: '{disc} ya está en la unidad de {guest}',
        inUse: 'La VM está en ejecución. Si su sistema está leyendo el disco, la lectura falla.',
        afterStart:
          'La VM todavía no tiene unidad de CD-ROM. Si está en ejecución, la nueva aparece en su próximo inicio.',
        onlyHere:
          'Solo {node} tiene el almacenamiento {storage}: con este disco la VM no se puede iniciar en otro nodo. Para expulsarlo después: vm cdrom {vmid} eject',
        notAll:
          '{nodes} no llega al almacenamiento {storage}: con este disco la VM no se puede iniciar ahí. Para expulsarlo después: vm cdrom {vmid} eject',
        clickSelect: 'Selecciona {vmid} ({name}) bajo el nodo {node} en el árbol de la izquierda, luego «Hardware»',
        clickEject: 'Doble clic en «CD/DVD Drive ({drive})», elige «Do not use any media», clic en «OK»',
        clickInsert: 'Doble clic en «CD/DVD Drive ({drive})», elige «Use CD/DVD disc image file (iso)»: {disc}; «OK»',
        clickAdd: 'Clic en «Add», luego «CD/DVD Drive»: {drive}, imagen ISO {disc}; «Add»',
      },
      refusals: {
        'is-container': {
          says: '{name} es un contenedor, y los contenedores no tienen unidad de CD-ROM.',
          hint: 'ct show {vmid}',
        },
        'no-drive': { says: '{name} no tiene unidad de CD-ROM.', hint: 'vm show {vmid}' },
        'unknown-drive': {
          says: '{name} no tiene una unidad de CD-ROM {given}. Tiene: {drives}.',
          hint: 'vm cdrom {vmid} {disc} drive:{first}',
        },
        'which-drive': {
          says: '{name} tiene varias unidades de CD-ROM: {drives}.',
          hint: 'vm cdrom {vmid} {disc} drive:{first}',
        },
        'no-place': {
          says: '{name} no tiene unidad de CD-ROM ni espacio libre para una.',
          hint: 'vm show {vmid}',
        },
      },
    },
  },
  phrases: {
    en: [
      '(mount|attach|put|add) {iso} in {guest}',
      '(mount|attach) an iso (|{guest})',
      'put the iso in {guest}',
      [
        '(eject|eject the cd of|eject the iso of|remove the iso of|remove the cd of|detach the iso of) {guest}',
        'disc:eject',
      ],
      ['eject the (iso|cd)', 'disc:eject'],
    ],
    es: ['montar {iso} en {guest}', ['(expulsar|sacar) la iso de {guest}', 'disc:eject']],
  },
  examples: [
    { say: 'vm cdrom web1 debian-12.iso', plans: 'vm-cdrom' },
    { say: 'vm cdrom db1 eject', answers: true },
    { say: 'vm cdrom db1 eject drive:ide3', refuses: 'unknown-drive' },
    { say: 'vm cdrom db1 debain-12.iso', refuses: 'no-such-iso-near' },
    { say: 'vm cdrom db1', asks: true },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const { labels, guestStates } = services.words[asker.language]
    const facts = await readGuest(proxmox, args.guest, cluster, signal)
    const { guest, config, state } = facts
    const { name, vmid, node } = guest
    const called = guestTitle(guest)
    if (guest.kind === 'lxc') throw new Refused('is-container', { name, vmid })
    const ejects = args.disc.toLowerCase() === 'eject'
    const iso = ejects ? undefined : findIso(await isosOn(proxmox, facts.storages, node, signal), args.disc, node)
    const to = iso?.volid ?? noDisc
    const chosen = chooseDrive(parseConfig(config).cdroms, config, {
      name,
      vmid,
      disc: ejects ? 'eject' : args.disc,
      drive: args.drive,
    })
    const shown = (disc: string) => (disc === noDisc ? say('empty') : disc)
    if (chosen === 'empty' || (chosen?.disc === to && !isMissingFromBootOrder(config, chosen.key, to))) {
      return answer({ title: say(ejects ? 'emptyAlready' : 'thereAlready', { disc: to, guest: called }), state: 'ok' })
    }
    refuseLocked(facts)
    const drive = chosen?.key ?? args.drive?.trim().toLowerCase() ?? freePlace(config)
    if (drive === undefined) throw new Refused('no-place', { name, vmid })
    const was = chosen?.disc
    const addsToBootOrder = isMissingFromBootOrder(config, drive, to)
    const boot = addsToBootOrder ? bootOrderWith(config, drive) : undefined
    const isUp = state.status !== 'stopped'
    return run(vmCdrom.job({ vmid, name, drive, to, was, addsToBootOrder }), {
      title: say(ejects ? 'ejectTitle' : 'insertTitle', { disc: to, guest: called }),
      running: say(ejects ? 'ejecting' : 'inserting', { disc: to, guest: called }),
      node,
      shows: [
        { name: labels.node, value: node },
        { name: labels.status, value: guestStates[state.status] },
        {
          name: say('drive', { drive }),
          value: `${was === undefined ? say('noDrive') : shown(was)} → ${shown(to)}`,
        },
        ...optionalField(say('bootOrder'), boot && parseConfig({ boot }).bootOrder.join(', ')),
      ],
      warnings: [
        ...(isUp && ejects ? [say('inUse')] : []),
        ...(isUp && !chosen ? [say('afterStart')] : []),
        ...(iso ? await storageWarnings(iso.storage) : []),
      ],
      explain: {
        shell: [`qm set ${vmid} ${shellOptions({ [drive]: `${to},media=cdrom`, boot })}   # ${node}`],
        clicks: [
          say('clickSelect', { vmid, name, node }),
          ejects
            ? say('clickEject', { drive })
            : chosen
              ? say('clickInsert', { drive, disc: to })
              : say('clickAdd', { drive, disc: to }),
        ],
      },
      state: decidedOn(facts),
    })

    /** Warns of nodes on which the VM could not start with this disc inserted. */
    async function storageWarnings(storage: string): Promise<string[]> {
      const startFacts = await readStartFacts(proxmox, [], signal)
      const names = facts.nodes.map((one) => one.name)
      const wording = isLocalStorage(storage, startFacts) ? 'onlyHere' : 'notAll'
      const blockers = findStartBlockers(guest, { ide2: `${to},media=cdrom` }, startFacts, names)
      return blockers.map(({ values }) => say(wording, { node, nodes: values.nodes, storage, vmid }))
    }
  },
})

/**
 * The drive to use. Undefined: a new one is added. `empty`: there is nothing to eject.
 * @throws Refused `no-drive`, `unknown-drive`, `which-drive`
 */
function chooseDrive(
  drives: readonly CdromDrive[],
  config: Readonly<Record<string, string>>,
  { name, vmid, disc, drive }: { name: string; vmid: number; disc: string; drive: string | undefined },
): CdromDrive | 'empty' | undefined {
  const ejects = disc === 'eject'
  const list = (some: readonly CdromDrive[]) =>
    some.map((one) => `${one.key} (${one.disc === noDisc ? '-' : one.disc})`).join(', ')
  if (drives.length === 0 && ejects) throw new Refused('no-drive', { name, vmid })
  const values = { name, vmid, disc, first: drives[0]?.key ?? freePlace(config) ?? '' }
  if (drive !== undefined) {
    const key = drive.trim().toLowerCase()
    const found = drives.find((one) => one.key === key)
    const isFree = /^(?:ide[0-3]|sata[0-5])$/.test(key) && config[key] === undefined
    if (!found && isFree && !ejects) return undefined
    if (!found) throw new Refused('unknown-drive', { ...values, given: drive, drives: list(drives) || '-' })
    return found
  }
  if (drives.length === 0) return undefined
  const holding = drives.find((one) => isIsoNamed({ volid: one.disc }, disc))
  if (holding) return holding
  const fitting = drives.filter((one) => ejects === (one.disc !== noDisc))
  if (fitting.length === 1) return fitting[0]!
  if (ejects && fitting.length === 0) return 'empty'
  if (drives.length === 1) return drives[0]!
  // A new Windows VM has ide0 for the drivers and ide2 for the installer.
  const usual = fitting.find(({ key }) => key === (isDriversIso(`/${disc}`) ? 'ide0' : 'ide2'))
  if (usual && !ejects) return usual
  const several = fitting.length > 0 ? fitting : drives
  throw new Refused('which-drive', { ...values, drives: list(several), first: several[0]!.key })
}
