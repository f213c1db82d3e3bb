/** The steps that create VMs: alone, typed ahead, by two people at once, and pasted. */
import type { Message } from '../../../src/core/message.ts'
import type { Admin } from '../admin.ts'
import { createBootImage } from '../boot-image.ts'
import { claimsSuccess, type Facts, judge, requireFacts } from '../verdict.ts'
import { isoVolume, judgeNewVm, type NewVm, readVm, runsOn, type Stage, writeCreateLine } from './stage.ts'

/** A clone or a changed VM gets another size, so that a setting that was not applied shows. */
const memoryMib = { usual: 128, changed: 160 }

const describeVm = ({ mark, home }: Stage, suffix: string, more: Partial<NewVm> = {}): NewVm => ({
  name: `${mark}-${suffix}`,
  node: home,
  memoryMib: more.template ? memoryMib.changed : memoryMib.usual,
  status: 'stopped',
  ...more,
})

/** Quorum has no command for an upload, so the suite sends it. */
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
  const vm = describeVm(stage, 'iso', { status: 'running' })
  await judgeNewVm(stage, vm, await stage.first.carryOut(writeCreateLine(stage, vm)))
}

export async function createFromTemplate(stage: Stage): Promise<void> {
  const { second } = stage
  const base = describeVm(stage, 'template')
  const clone = describeVm(stage, 'clone', { template: base.name, status: 'running' })

  const creating = await second.type(writeCreateLine(stage, base))
  const converting = await second.type(`vm template ${base.name}`)
  const cloning = await second.type(writeCreateLine(stage, clone))

  await judgeNewVm(stage, base, await second.finish(creating))
  const converted = await second.finish(converting)
  const template = await readVm(stage, base.name)
  judge(converted, { 'the VM is a template': Boolean(template?.config.template) }, { 'the VMID': template?.vmid })
  await judgeNewVm(stage, clone, await second.finish(cloning))
}

/** All four ask Proxmox for the next free VMID, and two clone the same template. */
export async function createAtOnce(stage: Stage): Promise<void> {
  const { first, second, home, away, isoStorage, diskStorage, mark } = stage

  async function order(admin: Admin, letter: string, node: string) {
    const vms = [
      describeVm(stage, `${letter}1`, { node, template: `${mark}-template` }),
      describeVm(stage, `${letter}2`, { node }),
    ]
    const orders = []
    for (const vm of vms) orders.push({ admin, vm, id: await admin.type(writeCreateLine(stage, vm)) })
    return orders
  }

  const otherNode = isoStorage?.shared && diskStorage?.shared ? away : home
  const orders = await Promise.all([order(first, 'a', home), order(second, 'b', otherNode)])
  for (const { admin, vm, id } of orders.flat()) await judgeNewVm(stage, vm, await admin.finish(id))
}

export async function pasteLines(stage: Stage): Promise<void> {
  const { first, home } = stage
  const wanted = describeVm(stage, 'pasted')
  const lines = [
    writeCreateLine(stage, wanted),
    `vm set ${wanted.name} memory:${memoryMib.changed}M`,
    `vm start ${wanted.name}`,
  ]
  const findAnswer = await first.paste(lines)

  // A line that fails stops the rest, which then get no card.
  const cards: Message[] = []
  while (cards.length < lines.length && cards.every(claimsSuccess))
    cards.push(await first.finish(await findAnswer(cards.length)))

  const vm = await readVm(stage, wanted.name)
  const factsByLine: Facts[] = [
    { 'the VM exists': vm !== undefined },
    { 'the VM has the new memory': Number(vm?.config.memory) === memoryMib.changed },
    // A running VM shows the memory with which it was started.
    { 'the VM runs': runsOn(vm, home), 'it was started after the change': vm?.maxmem === memoryMib.changed * 2 ** 20 },
  ]
  for (const [index, card] of cards.entries()) judge(card, factsByLine[index]!, { 'the VMID': vm?.vmid })
}
