/** The cluster of the outage stories, and helpers to read its cards. */
import type { Message } from '../../../../src/core/message.ts'
import { type LabGuest, OutageLab } from '../outage-lab.ts'

export const guests: LabGuest[] = [
  { vmid: 100, name: 'web', node: 'pve1', start: 'ha' },
  { vmid: 101, name: 'db', node: 'pve1', start: 'by hand' },
  { vmid: 102, name: 'old', node: 'pve1', start: 'never' },
]
export const mail: LabGuest = { vmid: 103, name: 'mail', node: 'pve2', start: 'by hand' }

export const startLab = (options = {}) => OutageLab.start({ nodeCount: 3, guests, ...options })
export const field = (card: Message, name: string) => card.fields?.find((one) => one.name === name)?.value

/** Returns the labels of the buttons that run a suggested command. */
export const buttons = (card: Message) =>
  card.actions?.filter(({ id }) => !['ack', 'note', 'resolve'].includes(id)).map(({ label }) => label)
