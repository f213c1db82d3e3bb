import { type ActPlan, type Answer, act, type Plan } from '../../core/command.ts'

/** A change to a student's progress or simulated hardware, which has no equivalent in Proxmox for `--explain` to show. */
export const changeLab = (title: string, change: () => Promise<Answer>): Plan =>
  act({ title, shows: [], explain: { shell: [], clicks: [] }, act: async () => ({ state: 'ok', ...(await change()) }) })

/** A step that costs points or cannot be taken back. */
export const afterConfirmation = (
  plan: Pick<ActPlan, 'title' | 'warnings' | 'act'> & Partial<Pick<ActPlan, 'shows'>>,
): Plan => act({ shows: [], explain: { shell: [], clicks: [] }, risk: 'endangers', ...plan })
