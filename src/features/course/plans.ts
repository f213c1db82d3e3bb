import { type Answer, act, type Plan } from '../../core/command.ts'

/** A change to a student's progress or simulated hardware, which has no equivalent in Proxmox for `--explain` to show. */
export const changeLab = (title: string, change: () => Promise<Answer>): Plan =>
  act({ title, shows: [], explain: { shell: [], clicks: [] }, act: change })
