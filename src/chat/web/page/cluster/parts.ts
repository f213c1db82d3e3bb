/**
 * Components that the simulated and real cluster panels share: the quorum status, the node grid and the running tasks.
 */
import type { ComponentChildren, VNode } from 'preact'
import { useRef } from 'preact/hooks'
import { Bar, percentText } from '../bar.ts'
import { html } from '../html.ts'
import { Icon } from '../icons.ts'
import { usePage } from '../page-context.ts'
import type { LabTask, PanelQuorum } from '../wire.ts'
import { useGuestMoves } from './guest-moves.ts'
import { useClusterStrings } from './texts.ts'

const quorumIcons = { quorate: 'ok', lost: 'failed', standalone: 'info', unknown: 'unknown' } as const

export function QuorumLine({ quorum: { state, votes } }: { quorum: PanelQuorum }): VNode {
  const strings = useClusterStrings()
  return html`<p class="quorum state-${quorumIcons[state]}">
    <${Icon} name=${quorumIcons[state]} /><strong>${strings.quorumStates[state]}</strong>
    ${votes && html`<span class="votes">${strings.votesOf(votes.present, votes.expected)}</span>`}
  </p>`
}

export function Nodes({ children }: { children: ComponentChildren }): VNode {
  const container = useRef<HTMLDivElement>(null)
  useGuestMoves(container)
  return html`<div class="picture-of-nodes" ref=${container}>${children}</div>`
}

/** Lists the running tasks. `tasks` is `undefined` if they couldn't be read. */
export function Tasks({ tasks }: { tasks: LabTask[] | undefined }): VNode {
  const { language } = usePage()
  const strings = useClusterStrings()
  const running = tasks?.filter((task) => task.status === 'running') ?? []
  const renderTask = ({ upid, percent }: LabTask): VNode => {
    const { node, type, id } = parseUpid(upid)
    const name = [type, id].filter(Boolean).join(' ')
    return html`<li key=${upid}>
      <span class="task-name">${name}</span><span class="task-node">${node}</span>
      ${percent !== undefined && html`<${Bar} label=${name} percent=${percent} /><span class="percent">${percentText(percent, language)}</span>`}
    </li>`
  }
  return html`<div class="tasks">
    <h2>${strings.tasks}</h2>
    ${running.length === 0 ? html`<p class="none">${tasks ? strings.noTasks : strings.unknown}</p>` : html`<ul>${running.map(renderTask)}</ul>`}
  </div>`
}

/** Parses a Proxmox task ID, which has the format `UPID:node:pid:pstart:starttime:type:id:user:`. */
function parseUpid(upid: string): { node: string; type: string; id: string } {
  const [, node = '', , , , type = upid, id = ''] = upid.split(':')
  return { node, type, id }
}
