/** A hook that loads the built-in Proxmox course, if the server has it enabled. */
import { useEffect, useState } from 'preact/hooks'
import { getAs, type Speaker } from '../api.ts'
import type { Member } from '../wire.ts'

/** `off`, `on`, or `class` if the server offers only the course. */
export const courseKind = document.documentElement.dataset.course ?? 'off'

export type Course = Member & { parts: typeof import('../course/parts.ts') }

const retryMs = 2000

/** Returns the user's role in the course and its UI module. `undefined` while loading, or if the course is off. */
export function useCourse(speaker: Speaker): Course | undefined {
  const [course, setCourse] = useState<Course>()
  useEffect(() => {
    // Starts out false if the course is off, so that nothing is loaded. Also becomes false when the effect is cleaned
    // up.
    let isCurrent = courseKind !== 'off'
    async function load(): Promise<void> {
      if (!isCurrent) return
      try {
        const [member, parts] = await Promise.all([
          getAs<Member>(speaker, '/api/classroom'),
          import('../course/parts.ts'),
        ])
        if (isCurrent) setCourse({ ...member, parts })
      } catch {
        setTimeout(load, retryMs)
      }
    }
    void load()
    return () => {
      isCurrent = false
    }
  }, [speaker.user])
  return course
}
