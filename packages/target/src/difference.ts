/** A field that another manager than Windlass has set to a value other than the wanted one. */
export interface FieldOwner {
  /** The manager's name in the target: `kubectl-edit`. */
  readonly owner: string
  /** `.spec.replicas` */
  readonly field: string
}

/** The owner of the existing object of this name. */
export type Holder =
  /** No such object exists yet. */
  | { readonly kind: 'none' }
  | { readonly kind: 'this-release' }
  /** `name` as the target reports it: `shop in production`. */
  | { readonly kind: 'another-release'; readonly name: string }
  /** The object belongs to no release; `who` created or manages it. */
  | {
      readonly kind: 'others'
      readonly who: string
      /** A controller that keeps applying it: `Argo CD`. */
      readonly reconciler?: string | undefined
      /** Number of its pods. */
      readonly pods?: number | undefined
      /** Whether some of them run an older revision. */
      readonly isUpdating?: true | undefined
    }

/** The changes that applying one resource would make, as reported by the target. */
export interface ResourceDifference {
  readonly id: string
  readonly holder: Holder
  /** The live and the resulting object: plain JSON without the target's internal fields and without secret data. */
  readonly from: unknown
  readonly to: unknown
  /** Whether replicas that run the last applied revision must restart. */
  readonly replicas: 'stay' | 'restart' | 'unknown'
  /** Owners of manual changes: nothing will reapply these by itself. */
  readonly changedBy: readonly FieldOwner[]
  /** Other managers of fields, which may reapply their values. */
  readonly owners: readonly FieldOwner[]
  /** Fields that others share, and that go because the previous release had them and the resource lacks them. */
  readonly dropped?: readonly FieldOwner[] | undefined
  /** Of an object of others: settings that they have applied and that the resource lacks. They go with its next change. */
  readonly undescribed?: readonly string[] | undefined
  /** The paths of settings that it still has, although Windlass gives them to it only during a release. */
  readonly leftovers?: readonly string[] | undefined
  readonly way: ChangeWay
  /** Why the target currently refuses the change: a policy, a quota. It may accept it later. */
  readonly refused?: string
  /** Whether it refuses the object for its content, which waiting does not change. */
  readonly isInvalid?: true | undefined
  /**
   * `larger`: the volumes are larger than wanted and stay so, because volumes cannot shrink. `fixed`: kept volumes are
   * smaller than wanted, and their storage class cannot expand them.
   */
  readonly volumes: 'same' | 'grow' | 'larger' | 'fixed'
}

/** How a change is made. */
export type ChangeWay =
  | { readonly kind: 'in-place' }
  /** The object is deleted and recreated, and unavailable meanwhile. */
  | { readonly kind: 'recreate'; readonly fields: readonly string[] }
  /** The object is deleted without its replicas and recreated around them. */
  | { readonly kind: 'around-replicas'; readonly fields: readonly string[] }
  /** The change is impossible without losing stored data. */
  | { readonly kind: 'none'; readonly why: string; readonly hint: string }
