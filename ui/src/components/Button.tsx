import type { ReactNode } from "react";
import { Button as AriaButton, type ButtonProps as AriaButtonProps } from "react-aria-components";
import styles from "./Button.module.css";
import { Icon, type IconName } from "./Icon";
import { Link } from "./Link";

export interface Appearance {
  variant?: "primary" | "danger" | "quiet";
  small?: boolean;
  icon?: IconName;
  children?: ReactNode;
}

export type ButtonProps = Appearance & Omit<AriaButtonProps, "children" | "className">;

export function Button({ variant, small, icon, children, ...props }: ButtonProps): ReactNode {
  const shown = props.isPending ? "running" : icon;
  return (
    <AriaButton {...props} className={styles.button} data-variant={variant} data-small={small || undefined}>
      {shown && <Icon name={shown} />}
      {children}
    </AriaButton>
  );
}

export function LinkButton({
  variant,
  small,
  icon,
  children,
  href,
}: Appearance & { href: string }): ReactNode {
  return (
    <Link href={href} className={styles.button} data-variant={variant} data-small={small || undefined}>
      {icon && <Icon name={icon} />}
      {children}
    </Link>
  );
}
