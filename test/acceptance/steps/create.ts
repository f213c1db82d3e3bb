/**
 * The acceptance test's steps that create VMs through chat commands and then check the result in Proxmox.
 *
 * They cover a single command, commands that are sent without waiting for the previous one, two users working at the
 * same time, and several commands pasted as one message.
 */
import type { Message } from '../../../src/core/message.ts'
import type { Admin } from '../admin.ts'
import { createBootImage } from '../boot-image.ts'
import { claimsSuccess, type Facts, judge, requireFacts } from '../verdict.ts'
import { isoVolume, judgeNewVm, type NewVm, readVm, runsOn, type Stage, writeCreateLine } from './stage.ts'

/** Clones and modified VMs get a different memory size, so that we notice if the setting wasn't applied. */
const memoryMib = { usual: 128, changed: 160 }

const buildVmSpec = ({ mark, home }: Stage, suffix: string, overrides: Partial<NewVm> = {}): NewVm => ({
  name: `${mark}-${suffix}`,
  node: home,
  memoryMib: overrides.template ? memoryMib.changed : memoryMib.usual,
  status: 'stopped',
  ...overrides,
})

/** Uploads the boot image directly to Proxmox, because Quorum has no upload command. */
export async function uploadImage(stage: Stage): Promise<void> {
  const { witness, home, mark } = stage
  const { storage } = stage.isoStorage!
  const form = new FormData()
  form.set('content', 'iso')
  form.set('filename', new Blob([new Uint8Array(createBootImage())]), `${mark}.iso`)
  await witness.change('POST', `/nodes/${home}/storage/${storage}/upload`, form)

  const volumes = await witness.listVolumes(home, storage)
  requireFacts({ 'the storage lists the image': volumes.some(({ volid }) => volid === isoVolume(stage)) })
}

export async function createFromIso(stage: Stage): Promise<void> {
  const vm = buildVmSpec(stage, 'iso', { status: 'running' })
  await judgeNewVm(stage, vm, await stage.first.carryOut(writeCreateLine(stage, vm)))
}

/** Creates a VM, converts it to a template and clones it. All three commands are sent before we confirm any. */
export async function createFromTemplate(stage: Stage): Promise<void> {
  const { second } = stage
  const base = buildVmSpec(stage, 'template')
  const clone = buildVmSpec(stage, 'clone', { template: base.name, status: 'running' })

  const createCardId = await second.type(writeCreateLine(stage, base))
  const convertCardId = await second.type(`vm template ${base.name}`)
  const cloneCardId = await second.type(writeCreateLine(stage, clone))

  await judgeNewVm(stage, base, await second.finish(createCardId))
  const converted = await second.finish(convertCardId)
  const template = await readVm(stage, base.name)
  judge(converted, { 'the VM is a template': Boolean(template?.config.template) }, { 'the VMID': template?.vmid })
  await judgeNewVm(stage, clone, await second.finish(cloneCardId))
}

/**
 * Has two users create two VMs each at the same time. All four commands compete for the next free VMID, and two of them
 * clone the same template.
 */
export async function createAtOnce(stage: Stage): Promise<void> {
  const { first, second, home, away, isoStorage, diskStorage, mark } = stage

  async function sendCreateCommands(admin: Admin, letter: string, node: string) {
    const vms = [
      buildVmSpec(stage, `${letter}1`, { node, template: `${mark}-template` }),
      buildVmSpec(stage, `${letter}2`, { node }),
    ]
    const orders = []
    for (const vm of vms) orders.push({ admin, vm, id: await admin.type(writeCreateLine(stage, vm)) })
    return orders
  }

  const otherNode = isoStorage?.shared && diskStorage?.shared ? away : home
  const orders = await Promise.all([sendCreateCommands(first, 'a', home), sendCreateCommands(second, 'b', otherNode)])
  for (const { admin, vm, id } of orders.flat()) await judgeNewVm(stage, vm, await admin.finish(id))
}

/** Sends three commands as one message (create, change, start) and checks that they ran in that order. */
export async function pasteLines(stage: Stage): Promise<void> {
  const { first, home } = stage
  const wanted = buildVmSpec(stage, 'pasted')
  const lines = [
    writeCreateLine(stage, wanted),
    `vm set ${wanted.name} memory:${memoryMib.changed}M`,
    `vm start ${wanted.name}`,
  ]
  const findAnswer = await first.paste(lines)

  // Stop at the first failed command, because Quorum skips the remaining ones and posts no reply for them.
  const cards: Message[] = []
  while (cards.length < lines.length && cards.every(claimsSuccess))
    cards.push(await first.finish(await findAnswer(cards.length)))

  const vm = await readVm(stage, wanted.name)
  const factsByLine: Facts[] = [
    { 'the VM exists': vm !== undefined },
    { 'the VM has the new memory': Number(vm?.config.memory) === memoryMib.changed },
    // `maxmem` of a running VM is the memory that it was started with.
    { 'the VM runs': runsOn(vm, home), 'it was started after the change': vm?.maxmem === memoryMib.changed * 2 ** 20 },
  ]
  for (const [index, card] of cards.entries()) judge(card, factsByLine[index]!, { 'the VMID': vm?.vmid })
}
