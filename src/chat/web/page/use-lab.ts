import type { FunctionComponent } from 'preact'
import { useCallback, useEffect, useRef, useState } from 'preact/hooks'
import { errorOf, Fault, getAs, postAs, type Speaker } from './api.ts'
import type { ApiError, Lab } from './wire.ts'

const everyMs = 1000

export interface LabView {
  /** undefined: not loaded yet, or `absent`. */
  lab: Lab | undefined
  /** `absent`: this server has no lab. `lost`: the lab does not answer, and `lab` is its last known state. */
  link: 'unknown' | 'live' | 'lost' | 'absent'
  fault: ApiError | undefined
  /** Draws the lab. Its scripts are loaded once there is one. */
  Cluster?: FunctionComponent<{ view: LabView }>
  /** Changes the lab, and reads it again at once. `path`: below the lab's address. */
  changeLab(path: string, body: object): void
}

const unknown: Omit<LabView, 'changeLab'> = { lab: undefined, link: 'unknown', fault: undefined }

/** The state of the simulated cluster at `address`, read every second while the page is visible. */
export function useLab(speaker: Speaker, address: string): LabView {
  const [view, set] = useState(unknown)
  const look = useRef<() => Promise<void>>(async () => undefined)

  useEffect(() => set(unknown), [address])
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined
    let stopped = false
    let looking = 0
    look.current = async () => {
      clearTimeout(timer)
      if (stopped || document.visibilityState === 'hidden') return
      const mine = ++looking
      const seen = await seeLab(speaker, address)
      if (stopped || mine !== looking) return // a later look overtook this one
      set((before) => ({ ...before, ...seen }))
      if (seen.link !== 'absent') timer = setTimeout(() => void look.current(), everyMs)
    }
    const visible = () => void look.current()
    document.addEventListener('visibilitychange', visible)
    void look.current()
    return () => {
      stopped = true
      clearTimeout(timer)
      document.removeEventListener('visibilitychange', visible)
    }
  }, [speaker, address])

  const changeLab = useCallback(
    (path: string, body: object) => {
      postAs(speaker, `${address}/${path}`, body)
        .then(() => undefined, errorOf)
        .then((fault) => set((before) => ({ ...before, fault })))
        .then(() => look.current())
    },
    [speaker, address],
  )
  return { ...view, changeLab }
}

async function seeLab(speaker: Speaker, address: string): Promise<Partial<LabView> & Pick<LabView, 'link'>> {
  try {
    const lab = await getAs<Lab>(speaker, address)
    const { Cluster } = await import('./cluster.ts')
    return { lab, link: 'live', Cluster }
  } catch (thrown) {
    if (thrown instanceof Fault && thrown.error.code === 'not-started') return unknown
    return thrown instanceof Fault && thrown.status === 404 ? { lab: undefined, link: 'absent' } : { link: 'lost' }
  }
}
