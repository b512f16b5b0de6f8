/** The time limit of a job whose stack file sets none. Stored descriptions have it too. */
export const defaultDeadlineSeconds = 600
