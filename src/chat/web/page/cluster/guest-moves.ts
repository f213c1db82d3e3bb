/**
 * Animates a guest that has moved to another node in the cluster panel. It uses the FLIP technique: after each render,
 * we compare each guest's new position with its previous one.
 */
import { useLayoutEffect, useRef } from 'preact/hooks'

interface Position {
  node: string
  left: number
  top: number
}

const slideDurationMs = 900

/**
 * Slides each guest that has changed nodes from its old position to its new one, unless the user prefers reduced
 * motion. Positions are relative to the container, so scrolling doesn't count as movement.
 */
export function useGuestMoves(container: { current: HTMLElement | null }): void {
  const previousPositions = useRef(new Map<string, Position>())
  useLayoutEffect(() => {
    const currentPositions = measurePositions(container.current)
    for (const [element, sid, position] of currentPositions) {
      const previous = previousPositions.current.get(sid)
      if (previous && previous.node !== position.node)
        slide(element, previous.left - position.left, previous.top - position.top)
    }
    previousPositions.current = new Map(currentPositions.map(([, sid, position]) => [sid, position]))
  })
}

function measurePositions(container: HTMLElement | null): [HTMLElement, string, Position][] {
  if (!container) return []
  const origin = container.getBoundingClientRect()
  return [...container.querySelectorAll<HTMLElement>('[data-sid]')].map((element) => {
    const { left, top } = element.getBoundingClientRect()
    const position = { node: element.dataset.on ?? '', left: left - origin.left, top: top - origin.top }
    return [element, element.dataset.sid ?? '', position]
  })
}

function slide(element: HTMLElement, x: number, y: number): void {
  if (matchMedia('(prefers-reduced-motion: reduce)').matches) return
  const from = { transform: `translate(${x}px, ${y}px)`, zIndex: 2 }
  element.animate([from, { transform: 'none', zIndex: 2 }], {
    duration: slideDurationMs,
    easing: 'cubic-bezier(.4, 0, .2, 1)',
  })
}
