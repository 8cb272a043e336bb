/* Descriptors on their way through a Unix stream (SCM_RIGHTS). They travel with the first byte of their message. */
#include "layer.h"

/* Returns an error, or 0 if the descriptors can be sent. */
long check_rights(const struct object *stream, const struct msghdr *message) {
  const struct cmsghdr *control = CMSG_FIRSTHDR(message);
  if (!control || control->cmsg_len < CMSG_LEN(0) || control->cmsg_len > message->msg_controllen) return -EINVAL;
  bool is_alone = CMSG_ALIGN(control->cmsg_len) + sizeof *control > message->msg_controllen;
  if (control->cmsg_level != SOL_SOCKET || control->cmsg_type != SCM_RIGHTS || !is_alone || !stream->peer ||
      !(stream->state & WRITES_HERE))
    return gap("with a control message of the type %", control->cmsg_type, EINVAL);
  for (const int *fd = (int *)CMSG_DATA(control); (char *)(fd + 1) <= (char *)control + control->cmsg_len; fd++)
    if (!object_at(*fd)) return -EBADF;
  return 0;
}

/* The last `size` bytes of the receiver are those of the message. */
void send_rights(struct object *receiver, const struct cmsghdr *control, long size) {
  long end = receiver->offset + receiver->end - receiver->start;
  for (const int *fd = (int *)CMSG_DATA(control); (char *)(fd + 1) <= (char *)control + control->cmsg_len; fd++) {
    if (node->right_count == MAX_RIGHTS) give_up("passes more than % descriptors at once", MAX_RIGHTS);
    node->rights[node->right_count++] = (struct right){receiver, object_at(*fd), end - size, end};
    object_at(*fd)->references++;
  }
}

static struct right *first_right(const struct object *stream) {
  for (struct right *right = node->rights; right < node->rights + node->right_count; right++)
    if (right->receiver == stream) return right;
  return nullptr;
}

/* A read ends with the first message that has descriptors. */
long size_before_rights(const struct object *stream, long size) {
  const struct right *right = first_right(stream);
  return right ? MIN(size, right->end - stream->offset) : size;
}

/* Takes those whose byte was read. They are closed if the message has no room for them. */
void take_rights(struct object *stream, struct msghdr *message, int flags) {
  struct cmsghdr *control = message ? CMSG_FIRSTHDR(message) : nullptr;
  size_t size = 0;
  for (struct right *right; (right = first_right(stream)) && right->start < stream->offset;) {
    struct object *object = right->object;
    memcpy(right, right + 1, (node->rights + --node->right_count - right) * sizeof *right);
    bool fits = control && CMSG_LEN(size + sizeof(int)) <= message->msg_controllen;
    int fd = fits ? install(object, 0, flags & MSG_CMSG_CLOEXEC) : -1;
    if (fd >= 0) {
      memcpy(CMSG_DATA(control) + size, &fd, sizeof fd);
      size += sizeof fd;
      *control = (struct cmsghdr){.cmsg_len = CMSG_LEN(size), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    } else if (message) message->msg_flags |= MSG_CTRUNC;
    release(object);
  }
  if (message) message->msg_controllen = size ? MIN(CMSG_SPACE(size), message->msg_controllen) : 0;
}
