import type { ComponentChildren } from 'preact'
import { useEffect, useId, useRef, useState } from 'preact/hooks'

/** A button that opens a dialog, whose content exists only while it is open. */
export function DialogButton(options: {
  readonly text: ComponentChildren
  /** Full name for screen readers, if the visible text is too short without its surroundings. */
  readonly label?: string | undefined
  readonly title: string
  readonly class?: string
  readonly children: (close: () => void) => ComponentChildren
}) {
  const [isOpen, setOpen] = useState(false)
  const dialog = useRef<HTMLDialogElement>(null)
  const id = useId()
  useEffect(() => dialog.current?.showModal(), [isOpen])
  return (
    <>
      <button type="button" aria-label={options.label} onClick={() => setOpen(true)}>
        {options.text}
      </button>
      {isOpen && (
        <dialog ref={dialog} class={options.class} aria-labelledby={id} onClose={() => setOpen(false)}>
          <h2 id={id}>{options.title}</h2>
          {options.children(() => dialog.current?.close())}
        </dialog>
      )}
    </>
  )
}
