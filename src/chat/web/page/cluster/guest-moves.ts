/**
 * Animates a guest (a VM or container) that has moved to another node in the cluster panel. After each render the new
 * positions are compared with the previous ones, which is the FLIP technique.
 */
import { useLayoutEffect, useRef } from 'preact/hooks'

interface Position {
  node: string
  left: number
  top: number
}

const moveMs = 900

/**
 * Lets a guest that changed its node travel there: it is drawn at its new place and slides in from the old one.
 * Places are relative to the picture, so scrolling is no movement. Nothing slides for people who asked for less motion.
 */
export function useGuestMoves(picture: { current: HTMLElement | null }): void {
  const previousPositions = useRef(new Map<string, Position>())
  useLayoutEffect(() => {
    const after = measurePositions(picture.current)
    for (const [element, sid, position] of after) {
      const previous = previousPositions.current.get(sid)
      if (previous && previous.node !== position.node)
        slide(element, previous.left - position.left, previous.top - position.top)
    }
    previousPositions.current = new Map(after.map(([, sid, position]) => [sid, position]))
  })
}

function measurePositions(picture: HTMLElement | null): [HTMLElement, string, Position][] {
  if (!picture) return []
  const origin = picture.getBoundingClientRect()
  return [...picture.querySelectorAll<HTMLElement>('[data-sid]')].map((element) => {
    const { left, top } = element.getBoundingClientRect()
    const position = { node: element.dataset.on ?? '', left: left - origin.left, top: top - origin.top }
    return [element, element.dataset.sid ?? '', position]
  })
}

function slide(element: HTMLElement, x: number, y: number): void {
  if (matchMedia('(prefers-reduced-motion: reduce)').matches) return
  const from = { transform: `translate(${x}px, ${y}px)`, zIndex: 2 }
  element.animate([from, { transform: 'none', zIndex: 2 }], { duration: moveMs, easing: 'cubic-bezier(.4, 0, .2, 1)' })
}
